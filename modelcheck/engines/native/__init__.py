"""The native engine: compiles a model to machine code with LLVM, and searches its states."""
