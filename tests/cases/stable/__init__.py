"""Finite faults, assumptions and stable leaders, beside their encodings by hand."""
