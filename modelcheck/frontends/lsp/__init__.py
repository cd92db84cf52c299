"""The language server (LSP) for model files. docs/how-to/editors.md lists its features."""
