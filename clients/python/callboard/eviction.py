"""Chooses the unread notifications that a full queue gives up."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass

from .events import Notification
from .queue import Item
from .subscription import Subscription


@dataclass(slots=True)
class Load:
    """Measures items, or bounds them."""

    count: int = 0
    size: int = 0

    def add(self, item: Item) -> None:
        self.count += 1
        self.size += item.size

    def remove(self, item: Item) -> None:
        self.count -= 1
        self.size -= item.size

    def admits(self, item: Item, bound: Load) -> bool:
        """Reports whether another item stays within a bound. A single item always does."""
        return self.count == 0 or (self.count < bound.count and self.size + item.size <= bound.size)


def group_of(event: object, subscriptions: Mapping[str, Subscription]) -> tuple[str, ...]:
    """Returns the subscriptions of a notification if all have the trigger every. Other events have none, and are never evicted."""
    if not isinstance(event, Notification):
        return ()
    for match in event.subscriptions:
        s = subscriptions.get(match.id)
        if s is None or match.state is not None or (s.spec.get("trigger") or "every") != "every":
            return ()
    return tuple(match.id for match in event.subscriptions)


def victims(items: list[Item], bound: Load) -> list[int]:
    """Returns indexes in the order of eviction: always the oldest item of the group that then holds the largest share of the bound."""
    shares: dict[int, float] = {}  # of an item and the later ones of its group
    held: defaultdict[tuple[str, ...], Load] = defaultdict(Load)
    for index, item in reversed(list(enumerate(items))):
        if item.group:
            load = held[item.group]
            load.add(item)
            shares[index] = max(load.count / bound.count, load.size / bound.size)
    return sorted(shares, key=lambda index: (-shares[index], index))
