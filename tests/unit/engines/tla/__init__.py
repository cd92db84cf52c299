"""The export to TLA+, as far as it can be tested without TLC."""
