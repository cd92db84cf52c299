"""Differential fuzzing of the prover: what it proves for any size must hold in small instances.

    python -m tests.fuzz --minutes 10 prover

types, expressions, statements, goals, protocols  draw a protocol with a proof from a seed
oracle                                            searches its instances of sizes 0 to 4
provers                                           runs the prover on it
comparison                                        compares the two
without_blocks                                    does so for the default proof of the protocol
records, payloads                                 draw protocols whose messages hold collections
faults                                            bugs of the encoding that must be noticed

Add each new construct to the generator. A failure shows the disagreement with its model; save that
model as `tests/cases/solver_*.model`.
"""
