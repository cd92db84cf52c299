"""The shipped protocols: their verdicts, audits and recorded traces, and the tour.

A new protocol needs no new test. The tests here run its checks and proofs, and require that its
claims are listed in `docs/mechanisms.toml`. `python -m tests.protocols.index` adds it to
`protocols/README.md`.

`docs/gallery.toml` lists the checks that have a page in `counterexamples/`; every bug of the zoo
has one. After a change to one of their models, run `python -m tests.protocols.gallery FILE`, with
`--search` if the runs or the check's doc comment have changed.

Whoever adds or changes a protocol also runs `modelcheck audit` on it, because the tests audit only
the starters and, before a release, the systems of `systems.py`. Add a property for each finding, or
accept the finding with a reason in the file. Remarks need no comment.

The exactly-once matrix and a few small protocols of `streams/` are pipelines of the stages in
`specs/pipeline/`. If you change a stage, generate their records and pages again.

To change a section of the tour, edit `docs/tour.toml` and run `python -m tests.protocols.tour`.
`test_tour.py` runs every section. Most commands that answer their questions are `release` tests.

To run a test on every shipped protocol, parametrise it with `catalog.sweep()`. That marks all but a
sample as nightly. A test of the tool belongs elsewhere, and uses `tests/corpus`.
"""
