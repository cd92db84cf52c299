"""Elaboration of a protocol's declarations: state, actions, properties and modules."""
