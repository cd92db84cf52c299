"""A run as a picture: `data` says what is in one, `build` works it out, the others draw it."""
