"""Decides which commands bypass the queue, and which queued ones they cancel."""

from __future__ import annotations

import re

from .hold import has_pattern
from .messages import Message

MOTIONS = ("velocity", "extend", "goto", "goal")
_PATTERN_PART = re.compile(r"\[(\^?)((?:\\.|[^\]\\])+)\]|\\(.)|(.)", re.DOTALL)


def is_halt(m: Message) -> bool:
    """Reports whether a message is a stop, a hold or a velocity of 0."""
    if m.get("name") != "velocity":
        return m.get("name") in ("stop", "hold")
    speeds = (m.get("args") or [])[:3]
    return bool(speeds) and all(speed == 0 for speed in speeds) and m.get("interface") in (None, "", "position2d")


def cancels(halt: Message, queued: Message) -> bool:
    """Reports whether a queued message would undo a halt that overtakes it."""
    if halt["name"] == "hold":
        undoes = queued.get("name") in (*MOTIONS, "release", "take")
    else:
        indexes = {halt.get("index"), queued.get("index")} - {None}
        undoes = queued.get("name") in MOTIONS and len(indexes) < 2
    if not undoes or is_halt(queued):
        return False
    if has_pattern(queued):  # two patterns may share a robot
        return has_pattern(halt) or _matches(queued["robot"], halt["robot"])
    return _matches(halt["robot"], queued["robot"]) if has_pattern(halt) else bool(halt["robot"] == queued["robot"])


def _matches(pattern: str, robot: str) -> bool:
    """Matches as the broker does. fnmatch has another syntax for negation, and no escapes."""
    try:
        return re.fullmatch(_PATTERN_PART.sub(_translate, pattern), robot) is not None
    except re.error:  # the broker refuses the pattern
        return False


def _translate(part: re.Match[str]) -> str:
    negation, members, escaped, plain = part.groups()
    if members:
        return "[" + negation + re.sub(r"\\(.)|([^-])", lambda member: re.escape(member[1] or member[2]), members) + "]"
    return {"*": "[^/]*", "?": "[^/]"}.get(plain) or re.escape(escaped or plain)
