"""Explains results: why a predicate is false, an action is disabled, or a property is vacuous."""
