"""Keeps the waiting notifications of keep="latest" subscriptions current."""

import asyncio
from collections.abc import Callable
from typing import NamedTuple

from .events import Notification
from .queue import Item, Queue
from .unread import Unread


class _Turn(NamedTuple):
    """A topic's wait for the program. It continues with each replacement."""

    item: Item
    timer: asyncio.TimerHandle
    taken: int  # Latest._taken when it began


class Latest:
    """Releases a notification that has waited, so that the broker sends a newer one, and replaces it with that."""

    def __init__(self, queue: Queue, unread: Unread, delay: float, release: Callable[[Item], None]) -> None:
        self._queue = queue
        self._unread = unread
        self._delay = delay
        self._release = release
        self._waiting: dict[object, _Turn] = {}  # by topic
        self._taken = 0  # how many items with a topic the program has taken

    def queued(self, item: Item) -> None:
        """Takes an item with a topic that has just joined the queue."""
        older = self._waiting.get(item.topic)
        if older:
            older.timer.cancel()
        timer = asyncio.get_running_loop().call_later(self._delay, self._release, item)
        if not older or self._is_overdue(older):
            self._waiting[item.topic] = _Turn(item, timer, self._taken)
            return
        self._waiting[item.topic] = _Turn(item, timer, older.taken)
        if self._remove(older.item):
            self._release(item)

    def taken(self, item: Item) -> None:
        self._taken += 1
        turn = self._waiting.get(item.topic)
        if turn and turn.item is item:
            turn.timer.cancel()
            del self._waiting[item.topic]

    def _is_overdue(self, turn: _Turn) -> bool:
        """Reports whether the program has had more than a round of other topics.

        A replacement joins the end of the queue, so a slow program would otherwise only ever get the first robots of each step.
        """
        return self._taken - turn.taken > len(self._waiting)

    def _remove(self, item: Item) -> bool:
        """Makes the next notification of its source account for it. A gap cannot."""
        heir = self._queue.next_of_source(item)
        if not heir or not isinstance(heir.event, Notification) or not isinstance(item.event, Notification):
            return False
        self._queue.remove(item)
        self._unread.forget(item)
        heir.event.skipped += 1 + item.event.skipped
        heir.first = item.first
        heir.revision = (item.revision or []) + (heir.revision or [])
        return True
