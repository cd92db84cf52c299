"""Proves that a hang at a `limit` is a hang of the design, because no higher limit could end it.

A *trap* is an inductive set of facts that is true in a reachable state. If "the goal is false" is
one of them, a run through that state misses its goal however it goes on. It can always go on
fairly, since the fair actions alone can do that, and no fault must happen. So a trap for all
actions shows that the goal `blocks`, and one for the fair actions that it `livelocks`.

`find.py` has the entry points, `settling.py` chooses the state, and `opening.py` builds the model
in which `engines/solver/trap/` proves the facts. `other_hangs.py` finds further states to try, and
the hangs that need no trap because their limits cannot affect the goal (`unrelated_actions.py`).
`way_out.py` spares the solver its longest attempts where a run shows that there is no trap.

These conditions make the proof sound:

- The run replays in the interpreter, in the model that was searched, and its goal is pending at the
  end. That model has the actions and the goal of the file, from which the open model is built.
- The limits are removed, and their parameters are *open*: they have any value from the check's
  upwards, since a type or a guard may read them too. The other facts must imply that the goal is
  false for all these values. Raising a parameter must not make a limit stricter.
- No type may stop a step in the limit's place. A step may exceed a bound that grows with the open
  parameters, because the proof also covers the higher values at which that step fits. Any other
  bound that a step in the trap may exceed is *widened*: `0..2` becomes `0..2 + W`, for a hidden
  parameter W from 0 upwards, and the proof starts again. That only adds instances to the claim: it
  then holds whether the user leaves the type alone or raises it with the limit, also where the type
  gives the values of a parameter or the members of a group. So it does not matter whether the type
  was really meant to grow.
- A type such as `0..MAX` must not be what keeps a goal such as `x == MAX` false. So the proof also
  covers the design with the check's values in the types of a higher limit (`own_values.py`).
- A step with another runtime error might be repaired in any way, so the proof drops all facts about
  the variables that its action writes.
- With a `constraint`, an unsupported construct or an `unknown`, there is no trap.

The run itself is one of the check, with the check's own parameters and fault budgets. If the design
reads a parameter of a limit, as in `spares: int = MAX`, another value may avoid the trap. The
design still hangs with this value, like one whose hang relies on no limit.
"""
