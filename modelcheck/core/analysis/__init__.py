"""Static analyses of a model, shared by the engines. None of them explores states."""
