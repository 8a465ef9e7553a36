"""Commands and lists, and their answers."""

import asyncio
from typing import Any

from .commands import Call, Commands
from .errors import CallboardError
from .messages import Message

REQUEST_PREFIX = "~"  # of the ids of commands and lists, which share those of subscriptions


class Requests:
    def __init__(self, commands: Commands) -> None:
        self._commands = commands
        self._calls: dict[str, Call] = {}  # by ID
        self._counter = 0

    async def ask(self, message: Message) -> Any:
        """Sends a message in its turn, and returns its reply's result. That of a list comes with the unlisted brokers."""
        self._counter += 1
        id = f"{REQUEST_PREFIX}{self._counter}"
        call = self._commands.add({**message, "id": id}, asyncio.get_running_loop().create_future())
        self._calls[id] = call
        try:
            return await call.answer
        finally:
            self._calls.pop(id, None)
            self._commands.withdraw(call)

    def detached(self) -> None:
        for call in self._calls.values():
            if call.message["op"] == "list":
                self._commands.repeat(call)  # asking twice does no harm
            elif call.was_sent:
                call.fail(CallboardError("lost", "the connection was lost before the reply arrived"))

    def end(self, error: CallboardError) -> None:
        """Answers all that wait."""
        for call in self._calls.values():
            call.fail(error)

    def replied(self, m: Message) -> bool:
        """Takes a reply; False if it answers none of these."""
        r = self._calls.pop(m["id"], None)
        if r and m["ok"] and not r.answer.done():
            result = m.get("result")
            r.answer.set_result((result, tuple(m.get("unlisted") or ())) if r.message["op"] == "list" else result)
        elif r:
            r.fail(CallboardError.of(m.get("error") or {}, m["id"]))
        return r is not None

    def failed(self, error: CallboardError) -> bool:
        r = self._calls.pop(error.id or "", None)
        if r:
            r.fail(error)
        return r is not None

    async def settled(self, timeout: float) -> None:
        """Waits until none that was sent waits for its answer. The queue waits for the next connection."""
        self._commands.pause()
        try:
            if sent := [call.answer for call in self._calls.values() if call.was_sent]:
                await asyncio.wait(sent, timeout=timeout)
        finally:
            asyncio.get_running_loop().call_soon(self._commands.resume)  # after the caller has ended the connection, if it does
