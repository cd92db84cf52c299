"""Turns the bytes of a user's file into text."""


def text_of(data: bytes, errors: str = "strict") -> str:
    """Decode UTF-8, with or without a byte order mark.

    The `object` and `start` of a UnicodeDecodeError leave the mark out.
    """
    return data.decode("utf-8-sig", errors)
