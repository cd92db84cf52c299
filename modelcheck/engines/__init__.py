"""Turns a model into a verdict, by a search or by a proof. No engine sees syntax.

Four translations of a model are independent, so that tests can compare them:

reference/  a slow, plain search in Python, which defines the right answer
native/     the fast search: machine code, symmetry reduction, liveness, the disk and clusters
solver/     induction and bounded model checking with Z3
tla/        the export to TLA+

Two packages use them:

search/     runs one search: chooses the engine, infers capacities, and applies reductions
proving/    runs one proof: orders the queries, infers lemmas, and checks the result by a search
"""
