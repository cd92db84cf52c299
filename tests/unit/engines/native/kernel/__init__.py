"""The kernel's C code: the bitcode is up to date, and the sanitizers report nothing."""
