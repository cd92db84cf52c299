"""The language server (LSP) for model files. docs/editors.md lists its features."""
