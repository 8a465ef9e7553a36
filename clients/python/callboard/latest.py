"""Keeps the waiting notifications of keep="latest" subscriptions current."""

import asyncio
from collections.abc import Callable

from .events import Notification
from .queue import Item, Queue
from .unread import Unread


class Latest:
    """Releases a notification that has waited, so that the broker sends a newer one, and replaces it with that."""

    def __init__(self, queue: Queue, unread: Unread, delay: float, release: Callable[[Item], None]) -> None:
        self._queue = queue
        self._unread = unread
        self._delay = delay
        self._release = release
        self._waiting: dict[object, tuple[Item, asyncio.TimerHandle]] = {}  # by topic

    def queued(self, item: Item) -> None:
        """Takes an item with a topic that has just joined the queue."""
        older = self._forget(item.topic)
        self._waiting[item.topic] = (item, asyncio.get_running_loop().call_later(self._delay, self._release, item))
        if older and self._remove(older):
            self._release(item)

    def taken(self, item: Item) -> None:
        newest = self._waiting.get(item.topic)
        if newest and newest[0] is item:
            self._forget(item.topic)

    def _forget(self, topic: object) -> Item | None:
        if topic not in self._waiting:
            return None
        item, timer = self._waiting.pop(topic)
        timer.cancel()
        return item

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
