"""Decides which searches one `check` block needs, and has the engines run them.

`search.py` searches the check and follows its scenarios. Most other files search it again with a
change: larger or smaller sizes (`grow.py`, `smaller_instances.py`), messages that are never removed
(`kept_messages.py`, `long_search.py`), the cells of a matrix (`matrix.py`), fewer faults to find
the causes of a failure (`faults/`), other arguments for its modules (`variants/`), or the claims
that it had before a branch changed them (`old_claims.py`).
"""
