"""Compares the module `Watch` with a real etcd, the store behind the Kubernetes API server.

Random schedules run against etcd, and their logs are checked against the module.
"""
