"""The entry point for `python -m modelcheck`."""

from modelcheck.frontends.cli import main

if __name__ == "__main__":
    main()
