"""Runs Z3's solvers in child processes, so that every call can be ended.

Some calls of Z3 obey neither its limit on work nor an interrupt, and its own limit on memory can
crash the process. So this process only builds formulas. `client.py` sends a request of `calls.py`
to a child, which runs `server.py`, and kills the child if the call must end. The formulas travel as
text (`script.py`).

A child imports only Z3 and the rewritings of queries, so it starts in a tenth of a second.
"""
