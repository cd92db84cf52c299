"""What users of other model checkers complain about. Each test has the number of its complaint."""
