"""Decides which commands bypass the queue, and which queued ones they cancel."""

import re

from .errors import CallboardError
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


def ends_motions(m: Message) -> bool:
    """Reports whether a message cancels the queued motions of its robots. A reset does, but keeps its place in the queue."""
    return is_halt(m) or m.get("name") == "reset"


def cancels(halt: Message, queued: Message) -> bool:
    """Reports whether a queued message would undo a halt that overtakes it."""
    if halt["name"] == "hold":
        undoes = queued.get("name") in (*MOTIONS, "release", "take")
    else:
        indexes = {halt.get("index"), queued.get("index")} - {None}
        undoes = queued.get("name") in MOTIONS and len(indexes) < 2
    return undoes and not is_halt(queued) and share_robot(halt, queued)


def cancelled_by(halt: Message) -> CallboardError:
    """Returns the error of a command that a halt has cancelled."""
    return CallboardError("cancelled", f'the command was not sent, because a later "{halt["name"]}" for "{halt["robot"]}" cancelled it')


def share_robot(a: Message, b: Message) -> bool:
    """Reports whether two commands may name the same robot. Any two patterns may."""
    if has_pattern(b):
        return has_pattern(a) or _matches(b["robot"], a["robot"])
    return _matches(a["robot"], b["robot"]) if has_pattern(a) else bool(a["robot"] == b["robot"])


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
