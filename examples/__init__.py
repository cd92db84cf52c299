"""Small real systems that are tested against their models. See README.md."""
