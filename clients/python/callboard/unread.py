"""Notifications that arrive before the program first asks for an event."""

from __future__ import annotations

from dataclasses import replace

from .events import Gap, Notification
from .queue import Item, Queue
from .sequences import Sequence

# The size of unread items that are acknowledged together. It is well below the broker's
# window of 1 MiB, because the broker measures them differently.
MAX_UNRELEASED = 256 << 10
DEFAULT_WINDOW = 1024  # if a welcome names none


class Unread:
    """Admits them to the queue up to its bound, and turns the rest into one gap per source."""

    def __init__(self, queue: Queue, ack_bytes: int) -> None:
        self.window = DEFAULT_WINDOW  # the broker's
        self._queue = queue
        self._max_unreleased = min(ack_bytes, MAX_UNRELEASED)
        self._count = 0  # of the items that were kept
        self._size = 0
        self._gaps: dict[Sequence, Item] = {}

    def add(self, item: Item, sequence: Sequence, first: int) -> bool:
        """Returns whether the item was kept. first is the first number that it accounts for."""
        self._release(item, sequence)
        if not self._gaps and self._queue.has_room(self._count, self._size + item.size):
            self._count += 1
            self._size += item.size
            self._queue.force(item)
            return True
        gap = self._gaps.get(sequence)
        if gap is None:
            gap = Item(Gap(item.source, first, item.seq, "the application was not listening"), 0, item.source, sequence)
            self._gaps[sequence] = gap
            self._queue.force(gap)
        assert isinstance(gap.event, Gap)
        gap.event = replace(gap.event, last=item.seq)
        gap.seq = item.seq
        gap.incarnation = item.incarnation
        if isinstance(item.event, Notification) and any(match.state is not None for match in item.event.subscriptions):
            gap.missed_state = True
        return False

    def _release(self, item: Item, sequence: Sequence) -> None:
        """Allows acknowledgements up to an item, if the broker would otherwise wait."""
        sequence.unreleased += item.size
        if item.seq - sequence.settled >= self.window or sequence.unreleased >= self._max_unreleased:
            sequence.released = item.seq
            sequence.unreleased = 0
