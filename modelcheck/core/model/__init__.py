"""The input that all engines share: types, expressions, statements, values and models."""
