"""The data types that the packages above share: what a model is, and what a result is.

model/            types, expressions, statements, values, models and proofs; start at `model.py`
analysis/         static analyses of a model, such as the variables that an action reads
interpreter/      what expressions and statements mean: evaluates them in Python, on one state
linearizability/  the definition of linearizability that every engine uses
results/          verdicts, outcomes, traces and proof results; start at `result.py`
"""
