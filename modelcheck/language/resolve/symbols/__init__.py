"""Symbol tables and types: what names denote, their scopes, and the ranges of numbers."""
