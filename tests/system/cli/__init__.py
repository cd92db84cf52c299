"""The commands: options, exit codes, signals and broken pipes."""
