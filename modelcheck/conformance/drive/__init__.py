"""Model-based testing: plans runs of a model, and takes a real system through them."""
