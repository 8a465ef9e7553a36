"""Binary data in the bodies and results of tasks."""

import base64


def encode_bytes(data: bytes | bytearray | memoryview) -> dict[str, str]:
    """Wraps binary data for use as a task's body or result."""
    return {"$bytes": base64.b64encode(data).decode("ascii")}


def decode_bytes(value: object) -> bytes:
    """Returns the binary data in a task's body or result.

    A string yields its UTF-8 bytes, and None no bytes. Other values raise ValueError.
    """
    match value:
        case None:
            return b""
        case str():
            return value.encode()
        case {"$bytes": str(text), **others} if not others:
            return base64.b64decode(text, validate=True)
    raise ValueError('expected {"$bytes": "BASE64"} or a string')
