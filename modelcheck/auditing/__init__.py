"""`modelcheck audit`: whether the checks would notice a bug, and which faults a design tolerates.

Start at `audit.py`, which runs the stages in order, and at `result.py`, which has what they find.
`queue.py` decides which mutant is searched next.

mutation/   makes the mutants, which are copies of the model with one mistake, and searches them
findings/   decides what fails the audit, and which further searches that decision needs
tolerance/  varies the fault budgets of a check; it uses no mutants
report/     formats the result
"""
