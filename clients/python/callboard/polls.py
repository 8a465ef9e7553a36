"""The requests read and wait. They bypass the command queue, and are repeated on each new connection."""

import asyncio
import itertools
from collections.abc import Callable
from dataclasses import dataclass

from .errors import CallboardError
from .interrupt import ending_quietly
from .messages import Message, check_size
from .queue import Queue

ID_PREFIX = "~w"
LEAST_OUTAGE = 1.0  # s without a broker that any request survives, so that a move ends none


@dataclass(slots=True)
class Deadline:
    """Ends a request while the client has no broker."""

    at: float  # on the event loop's clock
    error: Callable[[], CallboardError]


@dataclass(slots=True)
class _Poll:
    message: Message
    answer: asyncio.Future[object] | None = None  # None: nobody waits for it
    deadline: Deadline | None = None
    timer: asyncio.TimerHandle | None = None

    def stop_timer(self) -> None:
        if self.timer:
            self.timer.cancel()

    def fail(self, error: CallboardError) -> None:
        if self.answer and not self.answer.done():
            self.answer.set_exception(error)


class Polls:
    def __init__(self, send: Callable[[Message], None], queue: Queue) -> None:
        self._send = send
        self._queue = queue
        self._numbers = itertools.count(1)
        self._unanswered: dict[str, _Poll] = {}  # by ID
        self._begun: set[str] = set()  # the names of the waits that a broker may have
        self._attachment = 0  # counts the client's connections
        self._is_attached = False
        self._ended_by: CallboardError | None = None

    async def ask(self, message: Message, deadline: Deadline | None = None) -> object:
        """Returns the result of a request."""
        if self._ended_by:
            raise self._ended_by
        check_size(message)
        answer: asyncio.Future[object] = asyncio.get_running_loop().create_future()
        id = self._add(_Poll(message, answer, deadline))
        try:
            with self._queue.using_reserve(), ending_quietly():
                return await answer
        finally:
            self._remove(id)

    def end_wait(self, name: str, cursor: str | None) -> None:
        """Ends a wait, without waiting for the reply."""
        if name in self._begun and not self._ended_by:
            self._begun.remove(name)
            position = {"cursor": cursor} if cursor else {}
            self._add(_Poll({"op": "wait", "name": name, **position, "end": True}))

    def attached(self) -> None:
        self._attachment += 1
        self._is_attached = True
        for id, poll in list(self._unanswered.items()):
            poll.stop_timer()
            self._transmit(id, poll.message)

    def detached(self) -> None:
        if self._is_attached:
            self._is_attached = False
            for poll in list(self._unanswered.values()):
                _start_timer(poll)

    def end(self, error: CallboardError) -> None:
        """Fails the open requests, and all later ones."""
        self._ended_by = error
        for poll in list(self._unanswered.values()):
            poll.fail(error)

    def replied(self, m: Message) -> bool:
        """Takes a reply. Returns whether it is for a request of this kind, even an abandoned one."""
        if not m["ok"]:
            return self.failed(CallboardError.of(m.get("error") or {}, m["id"]))
        poll = self._remove(m["id"])
        if poll and poll.answer and not poll.answer.done():
            poll.answer.set_result(m.get("result"))
        return str(m["id"]).startswith(ID_PREFIX)

    def failed(self, error: CallboardError) -> bool:
        """Like replied, for an error."""
        id = error.id or ""
        if poll := self._remove(id):
            poll.fail(error)
        return id.startswith(ID_PREFIX)

    def _add(self, poll: _Poll) -> str:
        id = f"{ID_PREFIX}{next(self._numbers)}"
        self._unanswered[id] = poll
        if self._is_attached:
            self._transmit(id, poll.message)
        else:
            _start_timer(poll)
        return id

    def _remove(self, id: str) -> _Poll | None:
        if poll := self._unanswered.pop(id, None):
            poll.stop_timer()
        return poll

    def _transmit(self, id: str, message: Message) -> None:
        is_wait = message["op"] == "wait"
        if is_wait and not message.get("end"):
            self._begun.add(message["name"])
        attachment = {"attachment": self._attachment} if is_wait else {}
        self._send({**message, "id": id, **attachment})


def _start_timer(poll: _Poll) -> None:
    if deadline := poll.deadline:
        loop = asyncio.get_running_loop()
        poll.timer = loop.call_at(max(deadline.at, loop.time() + LEAST_OUTAGE), lambda: poll.fail(deadline.error()))
