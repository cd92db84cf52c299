"""The language server, the VS Code extension and syntax highlighting.

The tests use a real client over standard streams, and Neovim if it is installed. To record the
Neovim session again, run `pytest --accept tests/system/editors/test_neovim.py`.
"""
