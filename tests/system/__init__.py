"""Tests of the whole product: command line, editors, packaging, website, documentation and Ray.

`test_constructs.py` tries processes and modules with each tool. Other files check the repository
itself, for example:

- `test_architecture.py` checks the layout of the package, and who writes files.
- `test_import_contracts.py` checks that each contract of `.importlinter` can fail.
- `test_workflows.py` checks the workflows in `.github/`.
"""
