"""Notifications that arrive before the program first asks for an event."""

from .events import Gap, Notification
from .eviction import Load, victims
from .queue import Item, Queue
from .sequences import Sequence

# The size of unread items that are acknowledged together. It is well below the broker's
# window of 1 MiB, because the broker measures them differently.
MAX_UNRELEASED = 256 << 10
DEFAULT_WINDOW = 1024  # if a welcome names none


class Unread:
    """Admits them to the queue up to its bound. It evicts matches of every subscriptions first, and then drops the newest."""

    def __init__(self, queue: Queue, ack_bytes: int) -> None:
        self.window = DEFAULT_WINDOW  # the broker's
        self._queue = queue
        self._max_unreleased = min(ack_bytes, MAX_UNRELEASED)
        self._kept = Load()  # of the numbered items, without the gaps made here
        self._gaps: dict[Sequence | None, Item] = {}  # those that end their source's items, and can still grow
        self._is_crowded = False  # eviction makes no more room, so matches of every subscriptions are dropped
        self._is_overflowing = False  # another item was dropped, so all later ones are

    def add(self, item: Item, sequence: Sequence) -> bool:
        """Returns whether the item was kept."""
        self._release(item, sequence)
        if not self._is_crowded and not self._fits(item):
            self._queue.rewrite(lambda items: self._evict(items, item))
        is_shed = self._is_crowded and bool(item.group)
        if not is_shed and not self._fits(item):
            self._is_overflowing = True
        if is_shed or self._is_overflowing:
            if gap := self._drop(item):
                self._queue.force(gap)
            return False
        self._gaps.pop(sequence, None)
        self._kept.add(item)
        self._queue.force(item)
        return True

    def forget(self, item: Item) -> None:
        """Frees the room of an item that a newer one has replaced."""
        if item.first:
            self._kept.remove(item)

    def _fits(self, item: Item) -> bool:
        return self._queue.has_room(self._kept.count, self._kept.size + item.size)

    def _evict(self, items: list[Item], arriving: Item) -> list[Item]:
        """Replaces victims with gaps. It frees an eighth of the bound besides room for the new item, so that this pass is rare."""
        bound = Load(self._queue.max_count, self._queue.max_size)
        target = Load(bound.count - bound.count // 8, bound.size - bound.size // 8)
        evicted = set()
        for index in victims(items, bound):
            if self._kept.admits(arriving, target):
                break
            evicted.add(index)
            self._kept.remove(items[index])
        self._is_crowded = not self._kept.admits(arriving, target)
        self._gaps.clear()
        remaining = []
        for index, item in enumerate(items):
            if index not in evicted and not item.is_dropped:
                self._gaps.pop(item.sequence, None)
                remaining.append(item)
            elif gap := self._drop(item):
                remaining.append(gap)
        return remaining

    def _drop(self, item: Item) -> Item | None:
        """Extends the gap of an item's source. A new gap is returned, to be queued."""
        known = self._gaps.get(item.sequence)
        gap = known or Item(item.event, 0, item.source, item.sequence, first=item.first, is_dropped=True)
        self._gaps[item.sequence] = gap
        gap.event = Gap(item.source, gap.first, item.seq, "the application was not listening")
        gap.seq = item.seq
        gap.incarnation = item.incarnation
        if item.revision:  # it was evicted, so the belief counts it as received
            gap.revision = (gap.revision or []) + item.revision
        if isinstance(item.event, Notification) and any(match.state is not None for match in item.event.subscriptions):
            gap.missed_state = True
        return None if known else gap

    def _release(self, item: Item, sequence: Sequence) -> None:
        """Allows acknowledgements up to an item, if the broker would otherwise wait."""
        sequence.unreleased += item.size
        if item.seq - sequence.settled >= self.window or sequence.unreleased >= self._max_unreleased:
            sequence.released = item.seq
            sequence.unreleased = 0
