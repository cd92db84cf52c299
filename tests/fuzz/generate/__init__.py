"""Random models: well-typed, small, and of every construct of the language.

`generate(seed)` gives one; the same seed gives the same text, whatever the
hash seed and the Python version. `report` says what a population is made of.
"""

from .drawn import generate
from .generated import Generated

__all__ = ["Generated", "generate"]
