"""Liveness, fairness and deadlock, compared with a brute-force search of small graphs."""
