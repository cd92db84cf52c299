"""Takes from the workers what a dead process would lose, although they are threads of this one.

The process also holds the test's mocks, and these must survive. So the user's variables are put
back to what they were before the first call, except those that stand for something outside.

store     one object whose entries can change: a module, an instance, a closure, a list, a cache
variable  the name of an entry, such as `shop.KEYS` or `self.provider.charges`. Unlike the store,
          it is the same in every run

`stores.py` reads and writes each kind of store, and `walk.py` finds them. `mocks.py` learns from
the clean run which variables are outside. `renewal.py` tells what a new process would compute
differently, such as a hash or the time of an import. `worker_memory.py` uses all this for the
broker.

A real second process cannot take the place of this package. The adapter and its arguments are live
objects of the test: connections, applications, and mocks whose memory `observe` reads. They cannot
be sent to a new interpreter. A fork would have them, but also the same hash seed and the same
values from imports, and what it changes in a mock would be lost unless something told the mock's
memory from the worker's, which is the work that is done here.
"""
