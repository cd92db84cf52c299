"""The interactive page and `modelcheck browse`, in a real browser.

The browser tests need `chromium` and the `dev` extra, and are skipped without them. Those that
measure text also need the DejaVu fonts.
"""
