"""Expands each `process` into one state variable and ordinary actions.

`flow.py` builds the control-flow graph. `local_types.py` infers which locals are visible at each
node, and their types. `live_locals.py` finds the locals that must be stored. `expansion.py`
declares the variable and builds the actions. `sequential.py` rejects a read below a write.
"""
