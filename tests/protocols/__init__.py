"""The shipped protocols: verdicts, what is claimed of them, and the evidence that is kept."""
