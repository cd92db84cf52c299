"""Whatever needs more than one engine."""
