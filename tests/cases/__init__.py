"""Small models with known results.

If a small model gave a wrong result, put its `.model` file here, with the correct result in its
`expect` lines. It needs no Python code: `test_cases.py` runs both engines on it. If its name begins
with `solver_`, `test_solver.py` also runs the solver on it.
"""
