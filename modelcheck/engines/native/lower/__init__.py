"""Lowers a model to LLVM IR.

Nearly every function takes a `Context`, and emits instructions into its current function. The
values, operands and flags that it returns stand for results at run time.

From the bottom up: `bits`, `parts`, `enumeration`, `values` and `collections` operate on values;
`domains`, `collection_terms`, `union_terms` and `terms` evaluate expressions; `writes`, `updates`
and `steps` build successor states; `program` assembles the module, from `fragments` that
other modules can reuse.
"""
