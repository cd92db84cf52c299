"""The symbolic engine: induction and bounded model checking with Z3.

`formulas/` encodes a model. `induction.py`, `bounded.py` and `rank/` build queries from that, and
`queries.py` asks them, in a child `process/`. `counterexample.py` repeats a failed query in finite
instances.

`core/results/proof.py` defines *proof step*, *conjunct* and *query*. A sort or parameter is *open*
if the proof is to hold for all its values. The model has an open set or map as a variable that
never changes.
"""

from modelcheck.engines.solver.library import load_z3
from modelcheck.support.address_space import left_in_address_space

_LEAST_BYTES = 96 << 20
"""Z3's library and its first context take 55 MiB. The rest is for our modules and a small query."""

# If Z3 cannot allocate a context, its Python class passes the null pointer on, and the process
# crashes. Several modules create the main context on import, and this line runs before all of them.
if (_left := left_in_address_space()) is not None and _left < _LEAST_BYTES:
    raise MemoryError("the limit on the address space is too low for the solver")

load_z3()  # here, it precedes the `import z3` of every module, also in a solver's process
