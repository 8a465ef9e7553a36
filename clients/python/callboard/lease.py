"""Keeps the client's velocities running while its event loop does."""

import asyncio
import math
import secrets
import time
from collections.abc import Callable
from typing import Any

from .halts import is_halt
from .logs import report
from .messages import Message

RENEW_INTERVAL = 0.5  # s
TERM = 3.3  # s for which a broker keeps a lease
LONGEST_BACKOFF = 0.25  # s, while a reconnect can save the lease
WARN_INTERVAL = 10.0  # s, for each robot


class Lease:
    def __init__(self, send: Callable[[Message], None], date: Callable[[Message], Message]) -> None:
        self._send = send
        self._date = date
        self._name = secrets.token_hex(12)
        self._driving: list[str] | None = None  # as the broker has last reported; None until a velocity needs the lease
        self._renewed_at = -math.inf
        self._timer: asyncio.TimerHandle | None = None
        self._warned_at: dict[tuple[str, str], float] = {}  # by robot and problem

    def hello(self) -> Message:
        """Returns the lease's fields of a hello."""
        return {"lease": self._name} if self._driving is None else {"lease": self._name, "driving": self._driving}

    def note_sent(self, message: Message) -> None:
        """Starts the renewals at the first velocity that needs them."""
        if self._driving is None and message.get("name") == "velocity" and not message.get("detach") and not is_halt(message):
            self._driving = []
            self._schedule()

    def note_driving(self, m: Message) -> None:
        if self._driving is not None:
            self._driving = m.get("robots") or []

    def renew(self) -> None:
        """Reports that the program is still there, and keeps doing so until pause."""
        if self._driving is not None:
            self._send(self._date({"op": "renew"}))
            self._schedule()

    def limit_backoff(self, seconds: float) -> float:
        """Shortens a wait for the next attempt to connect, while that can keep a robot driving."""
        is_at_stake = self._driving and time.monotonic() < self._renewed_at + TERM
        return min(seconds, LONGEST_BACKOFF) if is_at_stake else seconds

    def pause(self) -> None:
        if self._timer:
            self._timer.cancel()

    def end(self) -> None:
        """Stops the client's velocities."""
        self.pause()
        if self._driving is not None:
            self._driving = None
            self._send({"op": "renew", "end": True})

    def warn_of_interruption(self, robot: str, reason: str) -> None:
        self._warn(robot, "was interrupted", reason)

    def warn_of_result(self, command: Message, result: Any) -> None:
        """Logs the warnings about a velocity, whose result few programs read."""
        warnings = result.get("warnings") if command.get("name") == "velocity" and isinstance(result, dict) else None
        for warning in warnings if isinstance(warnings, list) else []:
            self._warn(command["robot"], "may have no effect", warning)

    def _schedule(self) -> None:
        self.pause()
        self._renewed_at = time.monotonic()
        self._timer = asyncio.get_running_loop().call_later(RENEW_INTERVAL, self.renew)

    def _warn(self, robot: str, problem: str, reason: str) -> None:
        now = time.monotonic()
        if now - self._warned_at.get((robot, problem), -math.inf) >= WARN_INTERVAL:
            self._warned_at[robot, problem] = now
            report(f"callboard: the velocity of robot {robot!r} {problem}: {reason}")
