"""Takes the steps of a model that fit what a system has reported, for logs and for `drive`."""
