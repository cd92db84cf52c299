"""Reports of proofs: verdicts, counterexamples to induction, and lemmas. Start at `text.py`.

`core/results/proof.py` defines *proof step*, *conjunct* and *query*. A *counterexample to
induction* is a step that breaks a conjunct, from a state that may be unreachable.
"""
