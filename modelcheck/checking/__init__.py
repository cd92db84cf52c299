"""Decides which searches one `check` block needs, and has the engines run them.

`decide.py` gives the verdict. Most other files search the check again with a change: messages that
stay (`kept_messages.py`, `long_search.py`), a number raised by one (`neighbours.py`), the cells
of a matrix (`matrix.py`), or other arguments for its modules (`variants/`). `triggers.py` searches
the other checks of the file for what makes a property matter.
"""
