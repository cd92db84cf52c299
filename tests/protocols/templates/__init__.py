"""The templates and modules of the library.

For each property of a template, write a small protocol that violates only that property, and add
one that satisfies all of them. `test_page.py` checks the examples on the templates page.
"""
