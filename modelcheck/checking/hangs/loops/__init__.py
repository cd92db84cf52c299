"""Decides the goals of a property in the design without limits, where counters grow for ever.

A `limit` can stop a run before its goal, and can end a series of retries that is endless. So the
search of a check can neither confirm nor refute such a property.

    find.py        the entry points; `search.py` has the budgets, and joins the rest
    design.py      the design without limits. `flow.py` groups its numbers, `raised.py` and
                   `bounds.py` find where a bound reaches it, `opening.py` builds it, and
                   `tables.py` interprets it. `known_steps.py` remembers its steps for the searches
    graph/         the graph of its *shapes*, in which only the order of high numbers matters
    proposals.py   finds the fair cycles of that graph that miss a goal, and `following.py`
                   follows them
    absence.py     if the exact graph has none, the property holds
    rounds.py      repeats a proposed round, and `guesses.py` guesses the state after k rounds
    proof/         proves by induction on k that the round repeats for ever, and `open_bounds.py`
                   that it does so with any higher bound. Then the property is violated
    doubts.py      keeps the cycles that are not proved. They leave the property undecided
    dead_end.py    takes the place of the last three for `always possible`
    shown.py       converts the loop to a run that reports can show

Both verdicts trust the design and `goals.py`. `holds` also trusts the exact graph and the search
for its cycles, and a loop trusts `proof/`. A mistake elsewhere can only lose a proof or a doubt.
"""
