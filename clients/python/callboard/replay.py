"""Lets a steps loop take every notification of a replay, and learn of its end."""

import asyncio
import math
import time
from collections import deque
from collections.abc import Callable

from .errors import CallboardError
from .events import Notification
from .messages import checked_result
from .session import Session

ASK_INTERVAL = 0.5  # s
READ_AHEAD = 1024  # notifications
LAST_WAIT = 3.0  # s without a notification after which the last numbers count as skipped


class Replay:
    """Holds the loop's notifications until its robots are known to be live."""

    def __init__(self, session: Session, on_live: Callable[[], None]) -> None:
        self.state = "none"  # or live, playing, ended
        self.time = 0.0  # the timestamp that was taken last
        self._session = session
        self._on_live = on_live
        self._held: deque[Notification] = deque()
        self._was_taken = asyncio.Event()
        self._asking: asyncio.Task[None] | None = None
        self._asked_at = -math.inf
        self._has_notification = False
        self._news_at = 0.0  # of the last notification or answer
        self._last: dict[str, int] = {}  # by source

    @property
    def is_replayed(self) -> bool:
        return self.state in ("playing", "ended")

    def has_later_timestamp(self) -> bool:
        """Reports whether all notifications of the first timestamp are there."""
        return any(n.time != self._held[0].time for n in reversed(self._held))

    def may_be_backlog(self) -> bool:
        """Reports whether the awaited answer could divide the held notifications into several steps."""
        return self._asking is not None and self.has_later_timestamp()

    def is_empty(self) -> bool:
        return not self._held

    def has_all(self) -> bool:
        """Reports whether the replay has ended, and no further notification will come."""
        if self.state != "ended":
            return False
        handled = self._session.handled_numbers()
        return all(handled.get(source, 0) >= last for source, last in self._last.items()) or time.monotonic() - self._news_at >= LAST_WAIT

    def ask(self) -> None:
        """Lists the state in the background, if it can still change and was not just listed."""
        is_due = time.monotonic() - self._asked_at >= ASK_INTERVAL
        if is_due and not self._asking and self.state in ("none", "playing"):
            self._asked_at = time.monotonic()
            self._asking = asyncio.create_task(self._list())

    def add(self, n: Notification) -> None:
        self._held.append(n)
        self._news_at = time.monotonic()
        if not self._has_notification and self.state == "none":
            self._asked_at = -math.inf
            self.ask()
        self._has_notification = True

    async def room(self) -> None:
        """Waits while the loop is far enough ahead. The replay then waits for the acknowledgements."""
        while len(self._held) >= READ_AHEAD and self.has_later_timestamp():
            self._was_taken.clear()
            await self._was_taken.wait()

    def take(self) -> list[Notification]:
        """Removes the notifications of the first timestamp, or all unless they are known to be replayed."""
        taken: list[Notification] = []
        while self._held and (not taken or not self.is_replayed or self._held[0].time == taken[0].time):
            taken.append(self._held.popleft())
        if taken and taken[-1].time is not None:
            self.time = taken[-1].time
        self._was_taken.set()
        return taken

    async def _list(self) -> None:
        try:
            answer, _ = await self._session.request({"op": "list", "what": "replay"})
            result = checked_result("replay", answer)
        except CallboardError:
            result = {"state": "live"}
        self._asking = None
        self._news_at = time.monotonic()
        self._last = result.get("last") or {}
        self.state = result["state"] if result["state"] in ("none", "playing", "ended") else "live"
        if self.state == "live":
            self._on_live()
