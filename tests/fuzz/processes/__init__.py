"""Random processes, compared with an interpreter that runs them statement by statement."""
