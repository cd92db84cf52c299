"""Calls, returns, sequential objects and the timeline.

Both engines run on random histories, and are compared with checkers that try every order.
"""
