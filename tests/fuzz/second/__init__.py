"""An independent reading of the language reference.

Each random protocol is generated both as a model and as a plain Python program that was written
from the reference alone, and the two must behave the same.

    python -m tests.fuzz --minutes 10 second
"""
