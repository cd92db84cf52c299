"""The search kernel, and the Python code that drives it.

It is compared with a plain search, also with tiny tables and colliding hashes.
"""
