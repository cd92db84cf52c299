"""Decides one `check` block. `decide.py` has the table of all phases, and gives the verdict.

Most phases search the check again with a change: without the subsets of its messages
(`covering.py`), or with a number raised by one (`neighbours.py`). `hangs/` has all that a `limit`
makes necessary, and `triggers.py` searches the other checks of the file for what makes a property
matter. The cells of a matrix (`matrix.py`) and other arguments for modules (`variants/`) serve the
front ends and the advisers.
"""
