"""The checker beside others: same models, same machine, same run. See README.md."""

import os

# An optimiser that outlives one measured command would take processor time from the next.
os.environ.setdefault("MODELCHECK_BACKGROUND_COMPILE", "off")
