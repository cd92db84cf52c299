"""What it means to check a file. The command line, pytest and the API all call `runner.py`."""
