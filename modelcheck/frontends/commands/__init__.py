"""The command line. Most commands have a declaration, and a module of the same name here.

declarations/    the arguments and the help text of each command
invocation.py    runs a command with its `CheckOptions` and its `Console`, and returns the exit code
loader.py        turns arguments into loaded files, and the checks or proofs selected in them
console.py       takes all results and errors of a command; start here for output and exit codes
terminal.py      writes to the standard streams
interruption.py  Ctrl-C, SIGTERM and the time limits
process.py       garbage collection, and the exit of the process
parallel/        runs checks in worker processes
"""
