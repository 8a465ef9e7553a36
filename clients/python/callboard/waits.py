"""The calls read, wait_until, watch and sleep. The broker decides when a wait fails or is done."""

import asyncio
import contextlib
import functools
import itertools
import secrets
import time
from collections import deque
from collections.abc import Mapping
from typing import Any, Self

from .errors import CallboardError, unavailable
from .events import Notification
from .lateness import Lateness
from .logs import report
from .messages import Message, checked_result, malformed
from .polls import Deadline, Polls

SINGLE_NAME = "value"  # selects the expression of a read that has only one


class Waits:
    """Starts a client's reads and waits."""

    def __init__(self, polls: Polls, lateness: Lateness) -> None:
        self._polls = polls
        self._lateness = lateness
        self._prefix = secrets.token_hex(12)
        self._numbers = itertools.count(1)
        self._read_warnings: set[str] = set()

    async def read(self, robot: str, expression: str | Mapping[str, str]) -> Any:
        select = {SINGLE_NAME: expression} if isinstance(expression, str) else dict(expression)
        result = checked_result("read", await self._polls.ask({"op": "read", "robot": robot, "select": select}))
        _log_new_warnings(result, self._read_warnings)
        return result["values"].get(SINGLE_NAME) if isinstance(expression, str) else result["values"]

    async def until(self, fields: Message) -> Notification:
        watch = self.watch({**fields, "once": True})
        try:
            return await anext(watch)
        except StopAsyncIteration:
            raise malformed("a wait that is done without its match") from None
        finally:
            watch.close()

    async def sleep(self, fields: Message) -> None:
        async for _ in self.watch(fields):
            pass

    def watch(self, fields: Message) -> Watch:
        """Returns a wait, which begins when it is first iterated. The field robot becomes robots."""
        request = {"op": "wait", "name": f"{self._prefix}-{next(self._numbers)}", **fields}
        if "robot" in request:
            if "robots" in request:
                raise CallboardError("bad_message", "both robot and robots are given; expected one of them")
            request["robots"] = [request.pop("robot")]
        return Watch(self._polls, self._lateness, request)


class Watch:
    """An iterator over the matches of Client.watch.

    Its subscription ends when the program drops it, as break does. If you keep it in a variable, call close.
    An async generator would not do, because asyncio finalizes that only after the program's next call.
    """

    def __init__(self, polls: Polls, lateness: Lateness, request: Message) -> None:
        self._loop: asyncio.AbstractEventLoop | None = None  # set while the broker may have the wait
        self._polls = polls
        self._lateness = lateness
        self._request = request
        self._left: float | None = request.get("timeout")
        self._matches: deque[Message] = deque()
        self._waiting_since = 0.0  # time.monotonic(), of the first of the last matches
        self._is_done = False
        self._warnings: set[str] = set()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Notification:
        try:
            while not self._matches and not self._is_done:
                await self._fetch()
            if not self._matches:
                raise StopAsyncIteration
        except BaseException:
            self.close()
            raise
        if not self._request.get("once") and self._request.get("keep") != "latest":
            self._lateness.note(self._waiting_since)
        return Notification.of(self._matches.popleft())

    def close(self) -> None:
        """Ends the subscription, without waiting for the broker. Any thread may call it."""
        loop = self._loop
        self._loop = None
        self._is_done = True
        self._matches.clear()
        if not loop:
            return
        end = functools.partial(self._polls.end_wait, self._request["name"], self._request.get("cursor"))
        if _is_current(loop):
            end()
            return
        with contextlib.suppress(RuntimeError):  # the loop has closed
            loop.call_soon_threadsafe(end)

    def __del__(self) -> None:
        self.close()

    async def _fetch(self) -> None:
        self._loop = asyncio.get_running_loop()
        deadline = None if self._left is None else Deadline(self._loop.time() + self._left, _timed_out if self._request.get("once") else _unreachable)
        result = checked_result("wait", await self._polls.ask(self._request, deadline))
        _log_new_warnings(result, self._warnings)
        self._request = {**self._request, "cursor": result["cursor"]}
        self._left = result.get("left", self._left)
        self._matches.extend(result.get("matches") or [])
        self._waiting_since = time.monotonic() - (result.get("age") or 0)
        self._is_done |= bool(result.get("done"))


def _is_current(loop: asyncio.AbstractEventLoop) -> bool:
    try:
        return asyncio.get_running_loop() is loop
    except RuntimeError:
        return False


def _timed_out() -> CallboardError:
    return CallboardError("timeout", "no match came within the timeout, and the client has no broker")


def _unreachable() -> CallboardError:
    return unavailable("the wait's time is up, and the client has no broker")


def _log_new_warnings(result: Message, logged: set[str]) -> None:
    for warning in result.get("warnings") or []:
        if warning not in logged:
            logged.add(warning)
            report(f"callboard: {warning}")
