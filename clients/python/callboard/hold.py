"""Results and errors of hold, take and release."""

from __future__ import annotations

import re
from typing import Any, TypedDict, cast

from .errors import CallboardError, unavailable
from .messages import Message

_ABOUT_ONE_ROBOT = ("no robot is named", "the token does not allow commands to robot", "the registry at broker")
_TOO_OLD = "the broker is too old for hold, take, release and patterns, so nothing was done; upgrade it, or send stop to each robot"
_NO_LOCKOUT = "the hold is no lock-out, because a broker of an earlier release has ignored its reason; upgrade it"


class HoldResult(TypedDict):
    """The result of hold, take and release. A name gives released, and a pattern robots, unreachable and ended."""

    warnings: list[str]
    locked_out: bool  # confirms a hold's reason, except at the brokers that the warnings name
    robots: list[dict[str, Any]]
    unreachable: list[str]  # brokers
    released: list[dict[str, Any]]
    ended: list[dict[str, Any]]


def has_pattern(command: Message) -> bool:
    """Reports whether a command is a stop, hold or release for a pattern of names."""
    return command["name"] in ("stop", "hold", "release") and any(c in command["robot"] for c in "*?[\\")


def refused_by_hold(error: CallboardError) -> bool:
    return error.code == "conflict" and "the robot is held by " in error.message


def warn_unless_locked_out(reply: dict[str, Any] | None) -> dict[str, Any]:
    """Returns the reply to a hold with a reason, with a warning unless it confirms the lock-out."""
    reply = reply or {}
    warnings = reply.get("warnings") or []
    if reply.get("locked_out") or _NO_LOCKOUT in warnings:
        return reply
    return {**reply, "warnings": [*warnings, _NO_LOCKOUT]}


def require_confirmed(reply: dict[str, Any] | None) -> HoldResult:
    """Raises unless every robot and broker has confirmed."""
    result: dict[str, Any] = {"warnings": [], "locked_out": False, "robots": [], "unreachable": [], "released": [], "ended": [], **(reply or {})}
    problems = []
    if failed := [robot for robot in result["robots"] if not robot["ok"]]:
        problems.append(f"{len(failed)} of {len(result['robots'])} robots did not confirm")
        problems.append(CallboardError.of(failed[0].get("error") or {}).message)
    if result["unreachable"]:
        problems.append("unreachable brokers: " + ", ".join(result["unreachable"]))
    if problems:
        error = unavailable("; ".join(problems))
        error.result = result
        raise error
    return cast(HoldResult, result)


def raise_if_old_broker(command: Message, error: CallboardError) -> None:
    """Rewords the error of a broker that did not understand a hold or a pattern."""
    unknown = re.match(r'unknown command "(hold|take|release)"', error.message)
    if unknown or (has_pattern(command) and error.message.startswith(_ABOUT_ONE_ROBOT)):
        raise CallboardError(error.code, _TOO_OLD, id=error.id) from None
