"""Adds to the action's HTML report what no command has written into it.

add_to_report.py DIR failed                   an error, unless the report is red already
add_to_report.py DIR skipped REASON FILE...
"""

import sys
from pathlib import Path

from modelcheck.frontends.browse.static_report import (
    RED,
    entry,
    skipped_entry,
    write_report,
    written_entries,
)

folder = Path(sys.argv[1])
entries = written_entries(folder)
if sys.argv[2] == "skipped":
    reason, *paths = sys.argv[3:]
    entries += (skipped_entry(path, reason) for path in paths)
elif not any(known["status"] in RED for known in entries):
    entries.append(entry("", "modelcheck", "error", "a step of the action failed: see the log"))
write_report(folder, "modelcheck report", entries)
