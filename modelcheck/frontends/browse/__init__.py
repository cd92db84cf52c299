"""The interactive HTML page for exploring a trace, as a single file or from a local server."""
