"""The language server. docs/editors.md says what it does."""
