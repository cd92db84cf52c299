"""The public functions. They turn keywords into options, and leave the work to other packages."""
