"""The tools of the test suite itself: its pytest plugins, the fuzzing command and `tests.power`."""
