"""Commands and lists, and their answers."""

from __future__ import annotations

import asyncio
import math
from dataclasses import dataclass
from typing import Any

from .commands import Commands, Ticket, remaining
from .errors import CallboardError, unavailable
from .messages import Message

REQUEST_PREFIX = "~"  # of the ids of commands and lists, which share those of subscriptions


@dataclass(slots=True, eq=False)
class Request:
    message: Message
    answer: asyncio.Future[Any]
    ticket: Ticket

    def fail(self, error: CallboardError) -> None:
        if not self.answer.done():
            self.answer.set_exception(error)


class Requests:
    def __init__(self, commands: Commands) -> None:
        self._commands = commands
        self._attached = False
        self._sent: dict[str, Request] = {}
        self._waiting: list[Request] = []  # for a broker
        self._counter = 0

    async def ask(self, message: Message) -> Any:
        """Sends a message once attached, and returns its reply's result."""
        self._counter += 1
        id = f"{REQUEST_PREFIX}{self._counter}"
        r = Request({**message, "id": id}, asyncio.get_running_loop().create_future(), self._commands.ticket())
        timer = None
        if self._attached:
            self._ask(r)
        else:
            if (left := remaining(r.message, r.ticket)) < math.inf:
                timer = asyncio.get_running_loop().call_later(left, self._expire, r)
            self._waiting.append(r)
        try:
            return await r.answer
        finally:
            if timer:
                timer.cancel()
            self._sent.pop(id, None)
            if r in self._waiting:
                self._waiting.remove(r)

    def _expire(self, r: Request) -> None:
        if r.message["id"] not in self._sent:
            r.fail(unavailable("the command expired while waiting for a broker and was dropped"))

    def _ask(self, r: Request) -> None:
        self._sent[r.message["id"]] = r
        self._commands.send(r.message, r.ticket)

    def attached(self) -> None:
        self._attached = True
        waiting, self._waiting = self._waiting, []
        for r in waiting:
            if remaining(r.message, r.ticket) <= 0:
                self._expire(r)
            elif not r.answer.done():
                self._ask(r)

    def detached(self) -> None:
        self._attached = False
        sent, self._sent = self._sent, {}
        for r in sent.values():
            if r.message["op"] == "list":
                self._waiting.append(r)  # asking twice does no harm
            else:
                r.fail(CallboardError("lost", "the connection was lost before the reply arrived"))

    def end(self, error: CallboardError) -> None:
        """Answers all that wait."""
        for r in [*self._sent.values(), *self._waiting]:
            r.fail(error)
        self._sent, self._waiting = {}, []

    def replied(self, m: Message) -> bool:
        """Takes a reply; False if it answers none of these."""
        r = self._sent.pop(m["id"], None)
        if r and m["ok"] and not r.answer.done():
            r.answer.set_result(m.get("result"))
        elif r:
            r.fail(CallboardError.of(m.get("error") or {}, m["id"]))
        return r is not None

    def failed(self, error: CallboardError) -> bool:
        r = self._sent.pop(error.id or "", None)
        if r:
            r.fail(error)
        return r is not None

    async def settled(self, timeout: float) -> None:
        """Waits until none waits for its answer."""
        if self._sent:
            await asyncio.wait([r.answer for r in self._sent.values()], timeout=timeout)
