"""Runs a proof or a bounded check: combines the solver with searches of finite instances."""
