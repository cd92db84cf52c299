"""Takes from the workers what a dead process would lose, although they are threads of this one.

The process also holds the test's mocks, and these must survive. So the user's variables are put
back to what they were before the first call, except those that stand for something outside.

store     one object whose entries can change: a module, an instance, a closure, a list, a cache
variable  the name of an entry, such as `shop.KEYS` or `self.provider.charges`. Unlike the store,
          it is the same in every run

`stores.py` reads and writes each kind of store, and `walk.py` finds them. `mocks.py` learns from
the clean run which variables are outside. `worker_memory.py` uses all this for the broker.

What a new process would compute differently is the subject of `second_process/`.
"""
