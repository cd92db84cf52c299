"""Lowers a model to LLVM IR. The functions here take a `Context`.

From the bottom up: `bits`, `parts`, `ranks`, `values` and `collections` work on values; `domains`,
`containers` and `terms` evaluate terms; `writes`, `updates` and `steps` build successors; `program`
puts the module together.
"""
