"""Sends commands and lists in the order issued, and queues those that the broker would refuse."""

import asyncio
import math
import time
from collections import OrderedDict
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple

from .errors import CallboardError, unavailable
from .halts import cancelled_by, cancels, ends_motions, is_halt, share_robot
from .hold import has_pattern
from .messages import Message

MAX_IN_FLIGHT = 56  # a broker accepts 64, but may still count some that it has just answered
MAX_QUEUED = 65536
MAX_YIELD = 1.0  # s
DEFAULT_TTL = 2.0  # s, of a command without a key
RESET_TTL = 10.0  # s
DRIFT = 200e-6  # the assumed limit on how much clock rates differ
KEEP_CLOCK = 30.0  # s that a reading is preferred to newer ones


@dataclass(slots=True, eq=False)
class Call:
    """A command or list."""

    message: Message
    answer: asyncio.Future[Any]
    number: int
    issued: float  # time.monotonic()
    is_streamed: bool  # a steps loop's velocity
    queued_at: float = 0  # of the first of the calls that it has replaced
    was_sent: bool = False  # on any connection
    timer: asyncio.TimerHandle | None = None  # of its expiry in the queue

    @property
    def parks(self) -> bool:
        """Whether it is a steps loop's velocity of 0."""
        return self.is_streamed and is_halt(self.message)

    def fail(self, error: CallboardError) -> None:
        if not self.answer.done():
            self.answer.set_exception(error)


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
        self._is_attached = False
        self._is_paused = False
        self._queue: OrderedDict[Call, None] = OrderedDict()
        self._in_flight: dict[str, str | None] = {}  # keys by ID, also of calls that were cancelled
        self._parked: dict[str, Call] = {}  # by robot: its latest command, if that is a steps loop's velocity of 0

    def is_backlogged(self) -> bool:
        return bool(self._queue)

    def add(self, message: Message, answer: asyncio.Future[Any]) -> Call:
        """Sends a message, or queues it. answer fails if it is never sent. The field "streamed" is removed."""
        is_streamed = bool(message.pop("streamed", False))
        self._counter += 1
        call = Call(message, answer, self._counter, time.monotonic(), is_streamed)
        halts = is_halt(message)
        if ends_motions(message):
            self._cancel_motions(message)
        is_urgent = halts and not self._repeats_zero(call)
        self._note_parking(call)
        if call.parks:
            answer.add_done_callback(lambda _: self._note_outcome(call))
        is_next = not self._queue and len(self._in_flight) < MAX_IN_FLIGHT
        if self._is_attached and (is_urgent or is_next):
            self._transmit(call)
        elif len(self._queue) >= MAX_QUEUED:
            call.fail(CallboardError("overloaded", f"{MAX_QUEUED} commands and lists are already queued"))
        else:
            self._enqueue(call)
            if (left := remaining(call)) < math.inf:
                call.timer = asyncio.get_running_loop().call_later(left, self._expire, call)
        return call

    def repeat(self, call: Call) -> None:
        """Queues a call that was sent before, for the next connection."""
        self._queue[call] = None

    def withdraw(self, call: Call) -> None:
        self._queue.pop(call, None)
        if call.timer:
            call.timer.cancel()

    def answered(self, m: Message) -> None:
        """Takes a reply, an error or an accepted, which may make room."""
        self._in_flight.pop(m.get("id") or "", None)
        if key := m.get("key"):
            self._in_flight = {id: other for id, other in self._in_flight.items() if other != key}
        self._drain()

    def pause(self) -> None:
        """Keeps the queue off a connection that is about to be replaced."""
        self._is_paused = True

    def resume(self) -> None:
        self._is_paused = False
        self._drain()

    def set_clock(self, seconds: object) -> None:
        """Takes the first reading of a new connection's clock."""
        self._clock = None
        self.observe(seconds)

    def date(self, message: Message, issued: float | None = None) -> Message:
        """Adds the connection's time for a local one, by default now."""
        if not self._clock:
            return message
        return {**message, "issued": self._clock.at(time.monotonic() if issued is None else issued)}

    def attached(self) -> None:
        self._is_attached = True
        self._parked.clear()
        self._queue = OrderedDict.fromkeys(sorted(self._queue, key=lambda call: call.number))
        self.resume()
        for call in [call for call in self._queue if is_halt(call.message)]:
            self._dequeue(call)

    def detached(self) -> None:
        self._is_attached = False
        self._in_flight.clear()

    def observe(self, seconds: object) -> None:
        """Takes a reading of the clock, unless a recent one was delayed less."""
        if isinstance(seconds, int | float) and 0 < seconds < 2**53:
            now, old = time.monotonic(), self._clock
            if not old or now - old.received > KEEP_CLOCK or seconds > old.at(now):
                self._clock = Reading(seconds, now)

    def _repeats_zero(self, halt: Call) -> bool:
        """Reports whether a halt only renews a steps loop's velocity of 0 that still lasts.

        If those bypassed the queue, parked robots could take all the room.
        """
        last = self._parked.get(halt.message["robot"]) if halt.is_streamed else None
        return last is not None and last.message.get("index") == halt.message.get("index") and remaining(last) > 0

    def _note_parking(self, call: Call) -> None:
        m = call.message
        if m["op"] != "command":
            return
        if has_pattern(m):
            self._parked.clear()
        elif call.parks:
            self._parked[m["robot"]] = call
        else:
            self._parked.pop(m["robot"], None)

    def _note_outcome(self, zero: Call) -> None:
        """Ends a robot's parking if its velocity of 0 has failed, because the robot may still move.

        A repetition that is queued goes at once.
        """
        if not zero.answer.cancelled():
            error = zero.answer.exception()
            if error is None or (isinstance(error, CallboardError) and is_superseded(error)):
                return
        robot = zero.message["robot"]
        self._parked.pop(robot, None)
        if self._is_attached:
            for call in [call for call in self._queue if call.parks and call.message["robot"] == robot]:
                self._dequeue(call)

    def _enqueue(self, call: Call) -> None:
        """A steps loop's velocity takes the place of its last one, which would be stale when its turn came.

        Only a velocity of 0 replaces one of 0, and for MAX_YIELD it lets other calls go first.
        """
        m = call.message
        call.queued_at = call.issued
        same_robot = (c for c in reversed(self._queue) if "robot" in c.message and share_robot(m, c.message))
        last = next(same_robot, None) if call.is_streamed else None
        if not last or not last.is_streamed or last.message.get("index") != m.get("index") or (is_halt(last.message) and not is_halt(m)):
            self._queue[call] = None
            return
        call.queued_at = last.queued_at
        if is_halt(m) and call.issued - call.queued_at < MAX_YIELD:
            self._queue[call] = None
        else:
            call.number = last.number
            self._queue = OrderedDict.fromkeys(call if c is last else c for c in self._queue)
        self.withdraw(last)
        last.fail(unavailable("the velocity was dropped because a later command of the same client replaced it"))

    def _cancel_motions(self, halt: Message) -> None:
        for call in [call for call in self._queue if not call.was_sent and cancels(halt, call.message)]:
            self.withdraw(call)
            call.fail(cancelled_by(halt))

    def _expire(self, call: Call) -> None:
        self.withdraw(call)
        awaited = "behind earlier commands" if self._is_attached else "for a broker"
        call.fail(unavailable(f"the command expired while waiting {awaited} and was dropped"))

    def _drain(self) -> None:
        while self._is_attached and not self._is_paused and self._queue and len(self._in_flight) < MAX_IN_FLIGHT:
            self._dequeue(next(iter(self._queue)))

    def _dequeue(self, call: Call) -> None:
        self.withdraw(call)
        if not call.was_sent and remaining(call) <= 0:
            self._expire(call)
        elif not call.answer.done():
            self._transmit(call)

    def _transmit(self, call: Call) -> None:
        m = call.message
        call.was_sent = True
        self._in_flight[m["id"]] = m.get("key")
        self._send(self.date(m, call.issued) if m["op"] == "command" else m)


def is_superseded(error: CallboardError) -> bool:
    """Reports whether a command was dropped in favour of a later one."""
    return error.code == "unavailable" and "a later command of the same client" in error.message


def is_overtaken(error: CallboardError) -> bool:
    """Reports whether a broker dropped or interrupted a command for a later one."""
    return is_superseded(error) or (error.code == "unavailable" and "of the same client interrupted it" in error.message)


def remaining(call: Call) -> float:
    """Returns for how many more seconds a command may start."""
    m = call.message
    if m["op"] != "command" or (m["name"] in ("stop", "hold") and not m.get("ttl")):
        return math.inf
    default_ttl = RESET_TTL if m["name"] == "reset" else DEFAULT_TTL
    return min(float(m.get("ttl") or default_ttl), _duration(m)) - (time.monotonic() - call.issued)


def _duration(m: Message) -> float:
    """Returns the duration of a timed velocity, and otherwise infinity."""
    args = m.get("args") or []
    if m["name"] == "velocity" and len(args) == 4 and isinstance(args[3], int | float) and args[3] > 0:
        return float(args[3])
    return math.inf
