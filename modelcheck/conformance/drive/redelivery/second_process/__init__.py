"""Finds the keys that the worker after a kill would not repeat, because it is another process.

No list of sources could be complete: the order of a set, an address and whatever a library draws
all differ. So the difference is measured, in three steps.

1. The user's program or test is run again in a new interpreter with another hash seed, up to the
   same call of `drive` (`launch.py`, `child.py`). It has to be the whole program, because an
   adapter's arguments are live objects, and a fork would have the same seed and the same imports.
2. Both processes make clean runs, and record the values of the user's code (`sampler.py`,
   `tracer.py`). What the test itself has chosen may differ: its message (`message.py`), its ports
   and its folders (`values.py`).
3. Most other differences are harmless, like a process id in a log. So the kills are repeated here,
   and the worker that dies gets the other process's values (`comparison.py`). A key that it has
   stored reaches the next worker. One that the next worker computes does not match.

sample  the record of one clean run
spot    where a value occurs in a run: a line, how often that has run, and a variable or argument
given   the values that the test has chosen for a run, by a name that is the same in every run

A value that is replaced by force can also break a correct handler, so the outcome is a gap and
never a failure. A second process has the same host and date; `elsewhere.py` makes up for that.
"""
