"""A finite abstraction of a design without limits. It proves liveness, and proposes loops.

An abstract state is called a *shape*. It keeps the order of the state's numbers and the small gaps
between them, and forgets how wide the large gaps are. Terms 3 and 5 may have the same shape as
terms 7 and 9, so a retry with growing terms is a cycle of the abstract graph.

    graph.py, exploration.py   the graph, and the order in which it is expanded
    cycles.py                  finds the components in which a fair run may miss a goal for ever
    possible.py                does so for a goal that only has to stay within reach
    classes.py                 says which numbers are ordered together. Any choice is sound
    visits.py, shapes.py       find the numbers of a state, and compute its shape

There are two ways to expand a shape:

    sampled.py   takes the steps of one real state. It is quick and accepts any design, but a cycle
                 or its absence proves nothing
    exact.py     takes the steps of all its states at once, so every run of the design is a path.
                 It runs the interpreter (`evaluators.py`) on numbers with unknown gaps
                 (`numbers.py`), long sequences (`runs.py`) and sets without their old elements
                 (`summaries.py`), and gives up at anything else

If the exact graph has no fair cycle that misses a goal, the property holds. That rests on these
conditions, and `tests/unit/checking/loops/test_conditions.py` has a hang for each:

 1. Each operation on a number is right for all gaps of the current case, or raises. The cases
    cover all gaps, and all that was forgotten.
 2. Renaming keeps the order within a class, and a comparison across classes raises.
 3. Every action is tried in every case with every argument. A runtime error ends the proof,
    unless it lies in an idle update, or only exceeds the bounds of a type, or the upper end of a
    map's keys.
 4. A fairness instance is enabled only if in every case it has a step with a visible change.
 5. A step takes each instance whose arguments may be equal to its own. If its action has lost an
    update of an idle variable, it does so even without a visible change.
 6. A component is unfair only for an instance whose arguments are tracked, by value,
    through the renaming of every edge.
 7. An edge is taken only finitely often if it decreases a ranking function: a sum of gaps that no
    edge of the component increases.
 8. A goal is pending if it may be triggered and may be false. `forall k in 1..MAX` gets a k that
    never changes, with every value from 1 upwards.
 9. A domain is open only if it surely grows with the bound of a limit. Whatever else depends on
    that bound ends the proof (`bounds.py`).
10. A forgotten element may be any that fits what is known, and no fairness applies to it.
"""
