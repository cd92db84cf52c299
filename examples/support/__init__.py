"""What the examples share: processes, servers, event logs and bug switches."""
