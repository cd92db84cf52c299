"""Explains one result: why a predicate is false, an action is disabled, or a loop is fair."""
