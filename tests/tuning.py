"""A tuning of the search kernel that makes its rare paths common."""

from modelcheck.engines.native.kernel_config import Tuning

SANITY = Tuning(
    buffer=2,
    block=2,
    segment=8,
    recent=4,
    short=64,
    tag_bits=1,
    same_hash=True,
    direct=False,
    lines=2,
    listed=0,
    wide=2,
)
"""All hashes collide and all buffers are tiny."""
