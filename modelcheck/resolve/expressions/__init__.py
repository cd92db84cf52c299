"""Type checking of expressions: from syntax trees to the typed terms of a model."""
