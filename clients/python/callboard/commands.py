"""Sends commands in the order issued, each with its issue time in the connection's clock."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

from .messages import Message

DEFAULT_TTL = 2.0  # s, of a command without a key
DRIFT = 200e-6  # the assumed limit on how much clock rates differ
KEEP_CLOCK = 30.0  # s that a reading is preferred to newer ones


class Ticket(NamedTuple):
    number: int
    issued: float  # time.monotonic()


class Reading(NamedTuple):
    seconds: float
    received: float  # time.monotonic()

    def at(self, local: float) -> float:
        """Returns a lower bound on what the connection's clock showed at a local time."""
        since = local - self.received
        return self.seconds + since - abs(since) * DRIFT


class Commands:
    def __init__(self, send: Callable[[Message], None]) -> None:
        self._send = send
        self._counter = 0
        self._clock: Reading | None = None
        self._waited: dict[Ticket, Message] | None = None

    def ticket(self) -> Ticket:
        """Returns the ticket of a command that is issued now."""
        self._counter += 1
        return Ticket(self._counter, time.monotonic())

    @contextmanager
    def attaching(self, clock: object) -> Iterator[None]:
        """Starts a connection. The body calls send for the commands that waited, in any order."""
        self._clock, self._waited = None, {}
        self.observe(clock)
        yield
        waited, self._waited = self._waited, None
        for ticket, m in sorted(waited.items()):
            self.send(m, ticket)

    def observe(self, seconds: object) -> None:
        """Takes a reading of the clock, unless a recent one was delayed less."""
        if isinstance(seconds, int | float) and 0 < seconds < 2**53:
            now, old = time.monotonic(), self._clock
            if not old or now - old.received > KEEP_CLOCK or seconds > old.at(now):
                self._clock = Reading(seconds, now)

    def send(self, m: Message, ticket: Ticket) -> None:
        if self._waited is not None:
            self._waited[ticket] = m
        elif self._clock and m["op"] == "command":
            self._send({**m, "issued": self._clock.at(ticket.issued)})
        else:
            self._send(m)


def remaining(m: Message, ticket: Ticket) -> float:
    """Returns for how many more seconds a command may start."""
    if m["op"] != "command" or (m["name"] in ("stop", "hold") and not m.get("ttl")):
        return math.inf
    return min(float(m.get("ttl") or DEFAULT_TTL), _duration(m)) - (time.monotonic() - ticket.issued)


def _duration(m: Message) -> float:
    """Returns the duration of a timed velocity, and otherwise infinity."""
    args = m.get("args") or []
    if m["name"] == "velocity" and len(args) == 4 and isinstance(args[3], int | float) and args[3] > 0:
        return float(args[3])
    return math.inf
