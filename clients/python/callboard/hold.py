"""Results and errors of hold, take and release."""

from typing import Any, TypedDict, cast

from .errors import CallboardError, unavailable
from .messages import Message


class HoldResult(TypedDict):
    """The result of hold, take, release and reset. A name gives released, and a pattern robots, unreachable and ended. A reset always gives robots."""

    warnings: list[str]
    locked_out: bool  # confirms a hold's reason
    robots: list[dict[str, Any]]
    unreachable: list[str]  # brokers
    released: list[dict[str, Any]]
    ended: list[dict[str, Any]]


def has_pattern(command: Message) -> bool:
    """Reports whether a command is for a pattern of names."""
    return command["name"] in ("velocity", "stop", "hold", "release", "reset") and any(c in command["robot"] for c in "*?[\\")


def refused_by_hold(error: CallboardError) -> bool:
    return error.code == "conflict" and "the robot is held by " in error.message


def require_locked_out(result: HoldResult) -> HoldResult:
    """Raises unless the result of a hold with a reason confirms the lock-out."""
    if result["locked_out"]:
        return result
    error = unavailable("the broker did not confirm the lock-out, so any release may end the hold")
    error.result = dict(result)
    raise error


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
