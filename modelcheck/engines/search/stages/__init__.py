"""Searches a pipeline stage by stage, so that it costs the sum of its stages and not their product.

`tree.py` finds the stages from what the actions read and write, and `forgetting.py` the variables
that are no longer needed when a stage starts. Both use `partial_state.py`. `reduction.py` builds
the model that is searched, and has the argument why that is sound. `search.py` runs the search.
"""
