"""The steps loop against a live broker: forms steps from the readings as they arrive."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import NamedTuple

from .drive import Drive, Send
from .errors import CallboardError, closed
from .events import PREVIOUS_SESSION, Failure, Fault, Gap, Interrupted, Notification, Robot
from .messages import Message
from .replay import Replay
from .session import Session

IDLE = 0.15  # s after which a step is due, even without notifications
QUIET = 0.01  # s without a notification that complete a step


class Formed(NamedTuple):
    """The notifications of a step."""

    notifications: list[Notification]
    skipped: int
    time: float
    done: bool


class Live:
    def __init__(self, session: Session, next_event: Callable[[], Awaitable[object]], send: Send, first: list[Notification]) -> None:
        self._started = time.monotonic()
        self.drive = Drive(send, session.may_overlap, session.is_backlogged, session.lease.warn_of_interruption)
        self._session, self._next_event = session, next_event
        self._reader: asyncio.Task[None] | None = None
        self._pending: dict[object, Notification] = {}
        self._skipped = 0
        self._arrivals = 0
        self._error: CallboardError | None = None
        self._replay = Replay(session, self._merge_held)
        self._replay.ask()
        for n in first:
            self._add(n)

    async def step(self, batch: list[Message]) -> Formed:
        """Sends and empties the batch, and waits for the next step."""
        self._check()
        self._reader = self._reader or asyncio.create_task(self._read())
        self.drive.turn(batch, self._silent())
        batch.clear()
        await self._await_step()
        return self._take_step()

    async def _await_step(self) -> None:
        replay = self._replay
        await asyncio.sleep(0)  # a replay's backlog must not keep the commands from being sent
        due = time.monotonic() + IDLE
        while not (replay.is_replayed and (replay.has_later_timestamp() or replay.has_all())):
            before = self._arrivals
            await asyncio.sleep(QUIET)
            self._check()
            is_quiet = self._arrivals == before
            if replay.is_replayed and not is_quiet:
                due = time.monotonic() + IDLE
            if time.monotonic() >= due or (is_quiet and self._has_live_step()):
                replay.ask()
                return

    def _has_live_step(self) -> bool:
        if self._replay.state == "none":
            return not self._replay.is_empty() and not self._replay.may_be_backlog()
        return bool(self._pending)

    def _take_step(self) -> Formed:
        replay = self._replay
        notifications = [*self._pending.values(), *replay.take()]
        skipped = self._skipped
        self._pending = {}
        self._skipped = 0
        step_time = replay.time if replay.is_replayed else time.monotonic() - self._started
        return Formed(notifications, skipped, step_time, replay.is_empty() and replay.has_all())

    async def leave(self) -> None:
        """Stops the robots, and leaves the client's events to the program."""
        reader, self._reader = self._reader, None
        if reader:
            reader.cancel()
            await asyncio.wait([reader])
            await self.drive.halt()

    def _check(self) -> None:
        if error := self.drive.refusal or self._error:
            raise error

    def _silent(self) -> dict[str, str]:
        """Returns the robots whose readings have stopped, with the cause."""
        causes = (c for s in self._session.subscriptions.values() for c in s.blind if c.cause in ("silent", "away"))
        return {robot: c.message or c.cause for c in causes for robot in c.robots}

    async def _read(self) -> None:
        """Also runs during the loop's body, so that no backlog forms at the broker."""
        try:
            while True:
                await self._replay.room()
                event = await self._next_event()
                match event:
                    case Notification():
                        self._add(event)
                    case Robot():
                        self._skipped += event.lost or 0
                    case Interrupted():
                        self.drive.note_interrupted(event.robot, event.reason)
                    case Failure():
                        raise event.error
                    case Gap() if event.source == PREVIOUS_SESSION:
                        pass
                    case Gap() | Fault():
                        raise CallboardError("lost", f"notifications from {event.source} are missing or out of sequence")
        except StopAsyncIteration:
            self._error = closed()
        except CallboardError as error:
            self._error = error

    def _add(self, n: Notification) -> None:
        self._arrivals += 1
        self._skipped += n.skipped
        if self._replay.state == "live":
            self._merge(n)
        else:
            self._replay.add(n)

    def _merge_held(self) -> None:
        for n in self._replay.take():
            self._merge(n)

    def _merge(self, n: Notification) -> None:
        """Replaces the device's older notification, unless either reports a transition."""
        ids = [m.id for m in n.subscriptions]
        transition = any((s := self._session.subscriptions.get(id)) and s.spec.get("trigger") in ("rising", "change") for id in ids)
        key = object() if transition else (n.robot, n.interface, n.index, *ids)
        self._skipped += self._pending.pop(key, None) is not None
        self._pending[key] = n
