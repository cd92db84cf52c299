"""Runs one search: chooses the engine, infers capacities, and applies reductions.

Start at `dispatch.py`.
"""
