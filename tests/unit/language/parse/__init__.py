"""The grammar, line continuation and the formatter: a text, and its expected tree or layout."""
