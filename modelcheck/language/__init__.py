"""Turns the text of a `.model` file into a model, or into diagnostics about its errors.

parse/    the grammar, the syntax tree, help for syntax errors, and the source formatter
resolve/  name resolution and type checking; expands modules, processes and crashes
loading/  finds files and their imports, and runs the two stages; start at `loader.py`
"""
