"""The entry point for `python -m modelcheck`."""

from modelcheck.frontends.cli import entry_point

if __name__ == "__main__":
    entry_point()
