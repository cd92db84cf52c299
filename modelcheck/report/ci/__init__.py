"""Reports for CI services. `cases` says what came out; the other modules each write a format."""
