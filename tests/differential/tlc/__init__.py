"""Comparisons of the engines with TLC, which checks the export of a model to TLA+.

`records/` keeps what TLC has found, and `test_records.py` compares our results with that, without
Java. `test_tlc.py` and the command `record` run TLC itself. They need `java`, and the path of
`tla2tools.jar` in the variable `TLA2TOOLS`.

    python -m tests.differential.tlc summary
    python -m tests.differential.tlc record 'protocols/consensus/raft:*'
    python -m tests.differential.tlc forget 'protocols/consensus/raft:*'

After a change of a model, use `record` if you have TLC, and otherwise `forget`. After a change of
the exporter, use `record --again`. Without that option `record` skips each check whose record is
up to date, so it continues where it was interrupted. All checks together take over an hour.
"""
