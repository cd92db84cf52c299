"""One module for each command: its arguments, its help text, and the options that it builds.

`frontends/commands/program.py` loads them all. `--help` and completion need only these modules, so
each imports the command's implementation inside its function.
"""
