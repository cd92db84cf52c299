"""Builds the model on which bounded liveness is decided, and has the argument for that.

    If the finite faults end within the limits, every wait that begins within them ends.

**This package is trusted: a mistake in it is a false PASS.** So are `engines/native/bounded/` and
the kernel's `bounded.c` with its headers. A violation is trusted to nothing here: the reference
engine confirms it.

## Limits stop only the finite faults (`higher_limits.py`)

The parameters of the limits are raised. A ghost, `beyond`, becomes true in the first step that
passes an original limit. From then on no finite fault happens, and no wait begins. Every other step
goes on. A state is *cut* if a raised limit or a runtime error stops one of its steps.

The claim holds if no waiting run reaches a cut state or a fair cycle. Such runs never meet a limit,
so they are all the runs of the design that the claim is about, provided that:

1. No step and no initial value depends on a raised parameter, as `t in Term` would, or the
   comparison of two maps with a key for each term.
2. A goal keeps the original value of that parameter. No domain in it depends on the parameter,
   except that of the line's own `forall`: a higher number would be missing from it.

## Messages are not part of a node (`messages.py`)

As in the covering search, a *core* is a state without its sets of messages. A node has a core, the
claims that may be pending, one upper bound on the messages, and a few lower bounds. Each state of a
run lies between the upper bound of some node and one of its lower bounds, provided that:

3. Such a set is read only as the domain of a parameter, or in one direction by a guard or a goal.
   That reading cannot have a runtime error, which another element could hide.
4. A step adds and removes given elements. Or it removes those that meet a condition, and then an
   assignment is the action's only write to the set.
5. Bounds only widen, and a claim is pending if its premise may be true and its goal may be false.

So every run is a path of the graph. A step between the bounds is an *edge*, which takes its
fairness instance if it may change something. An instance is *certainly enabled* only if in all
states between the bounds it has a step that changes more than ghosts.

## What a fair run visits only finitely often (`bounded_cycles.h`)

From some time on, a run has no finite fault and stays in one strongly connected component. Under
symmetry reduction that is first unfolded into all its renamings. These rules are applied to it, it
is split, and so on:

    draining  an edge uses up a message that no edge sends             remove the edge
    delivery  a fair instance is certainly enabled wherever a          the message is *absent*
              message is, has no edge, and no edge takes the message
    absence   an edge needs or sends an absent message, or each        remove it
              lower bound of a node has one
    starving  a fair instance is certainly enabled in all nodes,       remove the part
              and has no edge

A strongly fair instance without an edge removes each node that certainly enables it, and its
delivery ignores the other edges that take the message.

What remains is examined again, with a node for each lower bound. These forget nothing, which allows
one more rule. *Renewal:* if a fair instance is certainly enabled wherever a message is, and each of
its edges takes or sends that message, then from some time on the lower bound has the message
whenever it is in flight. So a timeout for a quiet network cannot fire between a call and its reply.

On real states, whose two bounds are equal, the rules are exact: each part that remains has a fair
loop. A search of all real states without such a part or a cut state is a pass as well.

## Vacuity

Only a real run shows that a premise is triggered, or that a fair run meets an assumption.
"""
