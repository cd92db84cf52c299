"""Reading logs as a system writes them. The formats of histories are tested in `histories/`."""
