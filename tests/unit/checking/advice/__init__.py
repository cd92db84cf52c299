"""Tests of the advice on how to shrink a state space."""
