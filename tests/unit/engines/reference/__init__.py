"""The meaning of expressions, updates and actions, on models whose states one can count by hand."""
