"""Random simulation: runs a model at random, and shortens the traces of violations."""
