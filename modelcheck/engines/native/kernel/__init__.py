"""The search algorithms, in C. Start with `kernel.h`.

Each `.c` file is a part that is linked with a model's code. The parts ship as LLVM bitcode, so
users need no C compiler. After a change, run `python -m modelcheck.engines.native.kernel.build`.
"""
