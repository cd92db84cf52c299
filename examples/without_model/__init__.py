"""Races in released libraries that are found without a model."""
