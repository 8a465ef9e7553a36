"""Events on their way to the program."""

import asyncio
import contextlib
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import islice

from .belief import Revision
from .events import Event, Stepped
from .sequences import Sequence

# The queue has this much more room for other events until the program listens, and while it is in a call.
RESERVE_COUNT = 1 << 16
RESERVE_SIZE = 64 << 20


@dataclass(slots=True, eq=False)
class Item:
    event: Event | Stepped
    size: int = 0
    source: str = ""  # of sequence
    sequence: Sequence | None = None  # None: not numbered
    seq: int = 0
    incarnation: int = 0  # of seq
    revision: Revision | None = None
    missed_state: bool = False  # a gap that stands for a dropped change of state
    arrived_at: float | None = None  # time.monotonic(), of a notification that can be late
    topic: object = None  # a newer notification of the same topic replaces it; None: nothing does
    # Only unread items have these.
    first: int = 0  # the first number that it accounts for
    group: tuple[str, ...] = ()  # see eviction.group_of
    is_dropped: bool = False  # a gap that stands for dropped notifications


class Queue:
    """Holds events between the connection and the program. What it has no room for is refused."""

    def __init__(self, count: int, size: int) -> None:
        self.max_count, self.max_size = count, size
        self._items: deque[Item] = deque()
        self._size = 0
        self.lockstep = False  # lifts the limits, because a step must arrive whole
        self.listening = False  # the program has asked for an event
        self.keeps_backlog = False  # of a resumed client: unread notifications use the reserve, and are not acknowledged
        self._callers = 0  # open commands, reads and waits
        self._closed = False
        self._ready = asyncio.Event()
        self._drained = asyncio.Event()

    def has_room(self, count: int, size: int) -> bool:
        """Reports whether an item may follow count others, if all together have that size."""
        return self.lockstep or (count < self.max_count and (count == 0 or size <= self.max_size))

    def _has_reserve(self) -> bool:
        is_needed = not self.listening or self._callers > 0
        # A gap may follow each unread notification.
        return is_needed and len(self._items) < 2 * self.max_count + RESERVE_COUNT and self._size < self.max_size + RESERVE_SIZE

    @contextlib.contextmanager
    def using_reserve(self) -> Iterator[None]:
        """Encloses a call during which the program may be unable to take events."""
        self._callers += 1
        self._drained.set()  # a reconnect may be waiting for room
        try:
            yield
        finally:
            self._callers -= 1

    def push(self, item: Item) -> bool:
        if not self.has_room(len(self._items), self._size + item.size) and not self._has_reserve():
            return False
        self.force(item)
        return True

    def force(self, item: Item) -> None:
        """Adds an item about the connection itself, of which there are few."""
        self._items.append(item)
        self._size += item.size
        self._ready.set()

    def rewrite(self, edit: Callable[[list[Item]], list[Item]]) -> None:
        """Replaces the waiting items."""
        self._items = deque(edit(list(self._items)))
        self._size = sum(item.size for item in self._items)

    def next_of_source(self, item: Item) -> Item | None:
        """Returns the item that follows one in its sequence, if both wait."""
        try:
            later = islice(self._items, self._items.index(item) + 1, None)
        except ValueError:
            return None
        return next((other for other in later if other.sequence is item.sequence), None)

    def remove(self, item: Item) -> None:
        self._items.remove(item)
        self._size -= item.size

    async def take(self) -> Item | None:
        """Waits for an item; None when the queue is closed and empty."""
        self.listening = True
        while not self._items:
            if self._closed:
                return None
            self._ready.clear()
            await self._ready.wait()
        item = self._items.popleft()
        self._size -= item.size
        self._drained.set()
        return item

    def close(self) -> None:
        self._closed = True
        self._ready.set()

    async def half(self) -> None:
        """Waits until at most half of the room is taken, unless the reserve may be used and has room."""
        while not self._has_reserve() and (len(self._items) * 2 > self.max_count or self._size * 2 > self.max_size):
            self._drained.clear()
            await self._drained.wait()
