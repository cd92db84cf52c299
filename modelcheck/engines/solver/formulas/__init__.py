"""Translates a model into Z3 formulas.

Start at `system.py`. `symbols.py` defines the symbolic values, `terms.py` evaluates expressions in
a `Frame`, and `updates.py` and `next_state.py` execute statements.

An open sort becomes a sort of the solver, and a set, bag or map over it becomes a function. A
collection over a small fixed type becomes one variable for each value, which needs no quantifier.
With open sorts, and numbers that are only compared, most queries about protocols fall into the
decidable *effectively propositional* fragment (EPR), or close enough for the solver to answer them.

A formula whose value is known is a Python bool, so `is False` means "certainly false". No runtime
error is raised. To *record* one is to add the formula under which it occurs to the path condition,
`frame.reach`. A collection over a *small* type is a table by value. The values of other types are
covered *skeleton* by skeleton, where a skeleton is one combination of variants.
"""
