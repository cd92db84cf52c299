"""Two-phase commit over two PostgreSQL servers, which are killed with SIGKILL."""
