"""Decodes the binary frames of callboard.v1.packed. See "Packed lists" in PROTOCOL.md."""

import math
import struct
from collections.abc import Callable
from typing import Any

MAX_NUMBERS = 1 << 20  # of one frame, with its runs inflated

_RUN_FLAG = 1 << 15  # in a segment's count
_LIST_HEAD = struct.Struct("<HB")  # the owner and the name's length
_SEGMENT_HEAD_SIZE = 3  # the kind and the count
_KINDS = {ord(letter): struct.Struct("<" + letter) for letter in "BHfd"}  # each reads one number


class FrameError(ValueError):
    """Says what is wrong with a frame."""


def decode(frame: bytes, parse_json: Callable[[str], Any]) -> tuple[dict[str, Any], int]:
    """Returns a frame's notification, and how many numbers were packed. Raises FrameError if it is malformed."""
    offset = frame.find(0) + 1
    if offset in (0, len(frame)):
        raise FrameError("it has no lists")
    try:
        message = parse_json(frame[: offset - 1].decode())
    except (ValueError, RecursionError):
        raise FrameError("it does not begin with JSON") from None
    if _member(message, "op") != "notify":
        raise FrameError("it is not a notification")
    total = 0
    try:
        while offset < len(frame):
            numbers, offset = _find_list(message, frame, offset)
            offset = _read_segments(frame, offset, numbers, MAX_NUMBERS - total)
            total += len(numbers)
    except (IndexError, struct.error):
        raise FrameError("a list is truncated") from None
    return message, total


def _member(value: Any, name: str) -> Any:
    return value.get(name) if isinstance(value, dict) else None


def _find_owner(message: dict[str, Any], owner: int) -> Any:
    """Returns the reading, or the values of a subscription, or None."""
    if owner == 0:
        return message.get("reading")
    subscriptions = message.get("subscriptions")
    if not isinstance(subscriptions, list) or owner > len(subscriptions):
        return None
    return _member(subscriptions[owner - 1], "values")


def _find_list(message: dict[str, Any], frame: bytes, offset: int) -> tuple[list[Any], int]:
    """Reads a list's owner and name. Returns the empty list that they name, and the offset of its segments."""
    owner, name_size = _LIST_HEAD.unpack_from(frame, offset)
    start = offset + _LIST_HEAD.size
    end = start + name_size
    if end > len(frame):
        raise FrameError("a list is truncated")
    try:
        name = frame[start:end].decode()
    except UnicodeDecodeError:
        raise FrameError("a list's name is not UTF-8") from None
    numbers = _member(_find_owner(message, owner), name)
    if not isinstance(numbers, list) or numbers:
        raise FrameError(f"owner {owner} has no empty list {name!r}")
    return numbers, end


def _read_segments(frame: bytes, offset: int, numbers: list[Any], limit: int) -> int:
    """Appends up to limit numbers to an empty list. Returns the offset after the closing zero."""
    while kind := frame[offset]:
        single = _KINDS.get(kind)
        if single is None:
            raise FrameError(f"unknown kind of segment {kind:#04x}")
        flagged_count = frame[offset + 1] | frame[offset + 2] << 8
        count = flagged_count % _RUN_FLAG
        if count == 0:
            raise FrameError("a segment has no numbers")
        if len(numbers) + count > limit:
            raise FrameError(f"it has more than {MAX_NUMBERS} numbers")
        offset += _SEGMENT_HEAD_SIZE
        if flagged_count >= _RUN_FLAG:
            (number,) = single.unpack_from(frame, offset)
            numbers += [number if math.isfinite(number) else None] * count
            offset += single.size
        else:
            numbers += struct.unpack_from(f"<{count}{kind:c}", frame, offset)
            offset += count * single.size
    if not numbers:
        raise FrameError("a list has no segments")
    return offset + 1
