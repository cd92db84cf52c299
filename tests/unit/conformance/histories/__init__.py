"""`conform --object`: random histories are compared with a search that tries every order."""
