"""An exactly-once sink on SQLite, whose worker is killed with SIGKILL."""
