"""Models in which two declarations or connections could be mistaken for each other."""
