"""Compares the library module `Sql` with a real PostgreSQL server.

The module must follow the server through random schedules, in results and in blocking. Add a
schedule and a mutant for each special case.
"""
