"""The version of modelcheck."""


def installed_version() -> str:
    """Return the version in the package's metadata; `0+unknown` in an uninstalled checkout."""
    from importlib.metadata import PackageNotFoundError, version  # slow to load

    try:
        return version("modelcheck")
    except PackageNotFoundError:
        return "0+unknown"
