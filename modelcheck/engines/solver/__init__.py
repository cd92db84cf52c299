"""The symbolic engine: induction and bounded model checking with Z3.

`formulas/` encodes a model. `induction.py`, `bounded.py` and `rank/` build queries from that, and
`queries.py` asks them, in a child `process/`. `counterexample.py` repeats a failed query in finite
instances.

`core/results/proof.py` defines *proof step*, *conjunct* and *query*. A sort or parameter is *open*
if the proof is to hold for all its values. The model has an open set or map as a variable that
never changes.
"""
