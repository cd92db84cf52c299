"""The commands and code blocks in the documentation. A change to a page rarely needs a new test.

- `test_readme.py` runs the commands that a page shows, and compares their output.
- `test_tutorial.py` follows the steps of the README and the tutorial; `--accept` updates the
  output.
- `test_language_page.py` checks the examples in the language reference.
- `test_reference_pages.py` checks the examples of the syntax sheet and of the skill for coding
  agents, and that the sheet shows every keyword. The correct code for a new row in the table of
  mistakes goes into `mistakes.model`.
- `test_other_blocks.py` checks all other code blocks.
"""
