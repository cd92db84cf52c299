"""Models with a `process`, compared with the same models with a hand-written program counter."""
