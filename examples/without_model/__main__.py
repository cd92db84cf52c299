"""python -m examples.without_model BUG [--svg FILE]"""

import sys

from examples.support.studies import main
from examples.without_model.findings import FINDINGS

sys.exit(main(FINDINGS))
