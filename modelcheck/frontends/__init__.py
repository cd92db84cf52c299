"""The ways to use modelcheck: the command line, Python, pytest, the browser and the editor.

cli.py            the entry point of the command line, and its exit codes
commands/         the options and the implementation of each command, and all terminal output
api/              the public functions, such as `modelcheck.check`
pytest_plugin.py  runs each check and proof of a `.model` file as a test
pytest_entry.py   loads that plugin, and keeps pytest from compiling our modules anew
pytest_report.py  collects and writes the HTML report of that plugin
browse/           the interactive page for a counterexample, and its server
lsp/              the language server for editors
running/          takes a whole file through its checks or proofs, for commands, the API and pytest
starters/         the models that `modelcheck new` copies
"""
