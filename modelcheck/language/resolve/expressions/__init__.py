"""Type checking of expressions: from syntax trees to the typed expressions of a model."""
