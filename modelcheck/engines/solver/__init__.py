"""The symbolic engine: induction and bounded model checking with Z3."""
