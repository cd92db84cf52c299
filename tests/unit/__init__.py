"""Tests of individual packages. The layout mirrors `modelcheck/`.

Put a test into the directory of the package that it tests. If a small model can show the behaviour
without Python code, put that model into `tests/cases/` instead.
"""
