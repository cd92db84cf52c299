"""Chooses the sets that the covering search may cover, and builds the model that it searches.

A set of messages makes a search store each of its subsets. The covering search stores about one
state for each value of the other variables. A state's *core* is the state with its *covered* sets
emptied. A state t *covers* a state s if both have the same core, and each covered set of t includes
that of s.

**This package is trusted: a mistake in it is a false PASS.** So is the kernel's `covering.c`. The
conditions below are sufficient, not necessary. A set that does not meet them stays in the core.

## Every reachable state is covered

The search ends with stored states that cover the initial states, and all successors of each other
in the *variant*. Let the stored t cover the reachable s, and let the model take a step from s to
s'. The conditions make some stored state cover s', unless the search reports a runtime error.

1. The constraint reads no covered set, so t has been expanded too.
2. More elements only add choices of parameters, and only make a `when` true (`actions.py`). So the
   same action with the same arguments is enabled in t.
3. A `when` may also need elements to be absent, if it has one largest satisfying subset. The
   variant then has a copy of the action that removes the other elements, and s has none of those
   (`absence.py`).
4. More elements change no write to the core. They only add to what is written to a covered set, and
   a step removes an element from t only if it would remove it from s (`updates.py`). A
   volatile set starts empty: what a step removes after `lose` must not depend on the old set.

A *loss* is a fault that only removes covered elements. The variant lacks it, since t covers s' too.
Its counter, which nothing else reads, stays 0. A loss stays if a step property applies to it.
For the warning about actions that are never enabled, a copy that changes nothing takes its place.

## Properties

5. Each line of an invariant moves in one direction. If it is false in s, it is then false in t or
   in the bare core, and the search evaluates it in both. That goes for its tests of vacuity too,
   and for a `reachable` goal. A goal without a direction can be reached, but not refuted.
6. No step property and no `limit` reads a covered set.

## Runtime errors

7. Code that may fail is evaluated in t whenever it is in s, with the same operands. A quantifier
   could end early in t, so the variant counts instead (`errors.py`).
8. An assignment whose value depends on covered sets is the only one to its place. Two of them could
   agree in t, and conflict in s.

Whether code may fail is decided from its types, which grow with the inferred bounds. So the
conditions are tested on the very model that is searched, each time that it is built.

## Deadlock

More elements can both enable and disable steps. So the kernel looks for a deadlock in all states
between the bare core and t. The copies of 3 are faults, which never prevent a deadlock.

9. `stops when` cannot fail if it reads a covered set, and reads no covered ghost.

## What does not follow

A stored state may be the union of several states, and the variant loses elements at will. So all
that the search finds counts only with a run of the model itself: see `engines/search/covering/`.
Nothing follows for liveness, `always possible` and `refines`, nor for runtime errors in them.
"""
