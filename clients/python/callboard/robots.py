"""What a program was told of robots: which are away, and up to which version of each broker's."""

from collections import deque
from typing import NamedTuple

from .events import State
from .messages import Message


class _Word(NamedTuple):
    name: str
    state: str
    seen: dict[str, int]


class Told:
    def __init__(self, state: State) -> None:
        self.away = set(state.get("away") or [])
        self.seen = dict(state.get("seen") or {})

    def take(self, word: _Word) -> None:
        if word.state == "away":
            self.away.add(word.name)
        elif word.state == "up":
            self.away.discard(word.name)
        self.seen |= word.seen


class Robots:
    """Keeps what has come apart from what is handled.

    A hello tells the first, so that nothing comes twice. The state has the second:
    the queue ends with the program.
    """

    def __init__(self, state: State) -> None:
        self.come, self.handled = Told(state), Told(state)
        self._waiting: deque[_Word] = deque()  # in the queue, each with the versions that have come behind it

    def queued(self, m: Message) -> None:
        """Takes a robot message that waits for the program now."""
        word = _Word(f"{m['robot']} {m['device']}" if m.get("device") else m["robot"], m["state"], {})
        self.come.take(word)
        self._waiting.append(word)
        self.see(m)

    def see(self, m: Message) -> None:
        """Takes a message's versions. They count as handled when all before them is."""
        versions = {broker: int(version) for broker, version in (m.get("seen") or {}).items()}
        self.come.seen |= versions
        (self._waiting[-1].seen if self._waiting else self.handled.seen).update(versions)

    def handle(self) -> None:
        """The program has handled the oldest that waits."""
        self.handled.take(self._waiting.popleft())

    def forget(self) -> None:
        """Forgets which are away: the broker tells no more of them."""
        self.come.away.clear()
        self.handled.away.clear()
