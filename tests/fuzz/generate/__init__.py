"""Random models: well-typed, small, and of every construct of the language.

`generate(seed)` gives one; the same seed gives the same text, whatever the
hash seed and the Python version. Make the generator use every new or changed construct.
`python -m tests.fuzz.generate.report` summarises what it generates.
"""

from .drawn import generate
from .generated import Generated

__all__ = ["Generated", "generate"]
