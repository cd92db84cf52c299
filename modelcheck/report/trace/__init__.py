"""Views of a trace: the table, the timeline of a history, and pictures."""
