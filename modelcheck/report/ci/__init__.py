"""Reports for CI services. `cases` collects the results; each other module writes one format."""
