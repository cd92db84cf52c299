"""The command line, pytest and the API: they agree, and they leave the process as it was."""
