"""An independent reading of the language reference.

Each random protocol is generated both as a model and as a plain Python program that was written
from the reference alone, and the two must behave the same. This command compares thousands of them
in batches, and reports which constructs they contain:

    python -m tests.fuzz.second.many FILE
"""
