"""Diagnostics and their wording.

To test a diagnostic, write an example on its page in `modelcheck/report/explain/`, which
`test_pages.py` runs. Further cases go into `golden/`.
"""
