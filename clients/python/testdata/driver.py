"""The driver of clients/conformance: one client, told line by line what to do."""

import asyncio
import contextlib
import json
import math
import os
import sys
import threading
from collections.abc import Awaitable
from dataclasses import fields
from pathlib import Path
from typing import Any, cast

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

import callboard

NAMES = {"first": "from", "last": "to"}


def finite(v: Any) -> Any:
    """Returns it as JSON has it: numbers that are not finite are null."""
    if isinstance(v, dict):
        return {name: finite(one) for name, one in v.items()}
    if isinstance(v, list):
        return [finite(one) for one in v]
    return None if isinstance(v, float) and not math.isfinite(v) else v


def shown(v: Any) -> Any:
    """Returns an event's fields by the protocol's names."""
    if isinstance(v, callboard.CallboardError):
        return {"code": v.code, "message": v.message, "position": v.position}
    if isinstance(v, list):
        return [shown(one) for one in v]
    if not hasattr(v, "__dataclass_fields__"):
        return finite(v)
    out = {NAMES.get(f.name, f.name) if isinstance(v, callboard.Gap) else f.name: shown(getattr(v, f.name)) for f in fields(v)}
    return {name: value for name, value in out.items() if value is not None}


def event_of(event: Any) -> dict[str, Any]:
    name = type(event).__name__.lower()
    if isinstance(event, callboard.Failure):
        return {"event": name, **shown(event.error), "id": event.error.id, "ended": event.ended}
    out = {"event": name, **shown(event)}
    for counter in ("skipped", "trial"):
        if not out.get(counter):
            out.pop(counter, None)
    out.pop("error", None)
    return out


def shown_match(match: callboard.Notification) -> dict[str, Any]:
    return {"robot": match.robot, "time": match.time, "values": match.values()}


def keywords(options: dict[str, Any]) -> dict[str, Any]:
    """Returns the protocol's options by their names in Python."""
    return {"for_" if name == "for" else name: value for name, value in options.items()}


def emit(v: dict[str, Any]) -> None:
    os.write(1, (json.dumps(v) + "\n").encode())


def show_and_count(event: Any) -> int:
    """Prints an event, and returns how much it counts for the action take."""
    emit(event_of(event))
    return int(isinstance(event, (callboard.Notification, callboard.Gap)))


async def main() -> None:
    reader = asyncio.StreamReader(limit=1 << 24)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    given = json.loads(await reader.readline())
    options = {k: v for k, v in given.items() if k not in ("brokers", "choose", "listen")}
    options["backoff"] = tuple(options["backoff"])
    if "choose" in given:
        options["choose"] = lambda current, known: given["choose"]
    client = callboard.Client(*given["brokers"], **options)
    held: asyncio.Event | None = None
    watching: list[asyncio.Task[None]] = []
    calls: set[asyncio.Task[None]] = set()
    servers: dict[str, callboard.Server] = {}  # by queue
    in_hand: dict[str, tuple[callboard.Task, asyncio.Future[Any]]] = {}  # by word
    asked: dict[str, asyncio.Future[Any]] = {}  # by tag

    may_listen = asyncio.Event()
    if given.get("listen", True):
        may_listen.set()

    async def take(count: int, way: str) -> None:
        with contextlib.suppress(ZeroDivisionError):
            async for event in client:
                count -= show_and_count(event)
                if count == 0 and way == "throw":
                    raise ZeroDivisionError
                if count == 0:
                    break

    async def deliver() -> None:
        await may_listen.wait()
        async for event in client:
            emit(event_of(event))
            if held:
                await held.wait()

    async def work(task: callboard.Task) -> Any:
        """Has a task done by what the driver is told to do."""
        emit({"event": "task", "task": task.name, "queue": task.queue, "from": task.origin, "body": task.body, "again": task.again})
        answer = asyncio.get_running_loop().create_future()
        in_hand[task.name] = (task, answer)
        try:
            return await answer
        except asyncio.CancelledError:
            emit({"event": "cancelled", "task": task.name})
            raise

    async def echo(task: callboard.Task) -> Any:
        return task.body

    async def refused(server: callboard.Server) -> None:
        try:
            await server.wait()
        except callboard.CallboardError as error:
            if error.code != "closed":
                emit({"event": "unserved", "queue": server.queue, "code": error.code})

    async def cancellable[T](tag: str, call: Awaitable[T]) -> T:
        asked[tag] = asyncio.ensure_future(call)
        try:
            return cast(T, await asked[tag])
        except asyncio.CancelledError:
            raise callboard.CallboardError("aborted", "a test") from None

    async def request(queue: str, body: Any = None, **options: Any) -> Any:
        return await client.request(
            queue,
            body,
            **options,
            accepted=lambda ahead: emit({"event": "accepted", "ahead": ahead}),
            progress=lambda progress: emit({"event": "progress", "progress": progress}),
        )

    async def watch(count: int, **options: Any) -> list[dict[str, Any]]:
        matches = []
        async for match in client.watch(**options):
            matches.append(shown_match(match))
            if len(matches) == count:
                break
        return matches

    async def stream(count: int, confirm: bool = True, **reading: Any) -> None:
        results = []
        for time in range(1, count + 1):
            if confirm:
                results.append(await client.start_publish(**reading, time=time))
            else:
                await client.publish(**reading, time=time, confirm=False)
        await asyncio.gather(*results)

    async def do(tag: str, name: str, a: dict[str, Any]) -> Any:
        if name == "listen":
            return may_listen.set()
        if name == "take":
            return await take(**a)
        if name == "request":
            return await cancellable(tag, request(**a))
        if name == "read":
            return await client.read(a["robot"], a.get("expression") or a["select"])
        if name == "wait_until":
            return shown_match(await cancellable(tag, client.wait_until(**keywords(a))))
        if name == "watch":
            return await cancellable(tag, watch(**keywords(a)))
        if name == "sleep":
            return await client.sleep(**a)
        if name == "velocity":
            return await client.velocity(**a)
        if name == "stop_robot":
            return await client.stop(**a)
        if name == "cancel":
            asked[a["tag"]].cancel()
            return None
        if name == "serve":
            server = servers[a["queue"]] = client.serve(a["queue"], echo if a.get("echo") else work, at_once=a.get("at_once", 1))
            watching.append(asyncio.create_task(refused(server)))
            return None
        if name == "stop":
            return await servers[a["queue"]].stop()
        if name == "answer":
            answer = in_hand[a["task"]][1]
            return answer.set_exception(RuntimeError(a["error"])) if "error" in a else answer.set_result(a.get("body"))
        if name == "progress":
            return in_hand[a["task"]][0].progress(a["progress"])
        if name == "subscribe":
            return shown(await client.subscribe(**keywords(a)))
        if name == "update":
            return shown(await client.update(**a))
        if name == "unsubscribe":
            return await client.unsubscribe(a["id"])
        if name == "change_hold":
            return await getattr(client, a["name"])(a["robot"])
        if name == "lock_out":
            return await client.hold(a["robot"], reason=a["reason"])
        if name == "command":
            return await cancellable(tag, client.command(a.pop("robot"), a.pop("name"), *a.pop("args", []), **a))
        if name == "publish":
            if "ranges" in a:
                a["reading"] = {"ranges": [float(text) for text in a.pop("ranges")]}
            return await client.publish(**a)
        if name == "stream":
            return await stream(**a)
        if name == "list":
            return await client.list(a["what"])
        if name == "list_partial":
            items, unlisted = await client.list_partial(a["what"])
            return {"items": items, "unlisted": unlisted}
        if name == "move":
            return await client.move(a["url"])
        if name == "state":
            return client.state()
        if name == "close":
            return await client.close()
        if name == "after_close":
            await client.close()
            for later in a["calls"]:
                await call(later)
            return None
        if name == "block":
            return threading.Event().wait()
        raise ValueError(name)

    async def call(m: dict[str, Any]) -> None:
        try:
            emit({"result": m["tag"], "value": await do(m["tag"], m["do"], m["args"])})
        except callboard.CallboardError as error:
            emit({"result": m["tag"], "error": shown(error)})
        except TypeError as error:  # an unknown keyword
            emit({"result": m["tag"], "error": {"code": "bad_message", "message": str(error)}})

    async def listen() -> None:
        nonlocal held
        while line := await reader.readline():
            m = json.loads(line)
            if m["do"] == "hold":
                held = asyncio.Event()
                emit({"result": m["tag"]})
            elif m["do"] == "release":
                assert held
                held.set()
                held = None
                emit({"result": m["tag"]})
            else:
                task = asyncio.create_task(call(m))
                calls.add(task)
                task.add_done_callback(calls.discard)

    delivering, listening = asyncio.create_task(deliver()), asyncio.create_task(listen())
    code = ""
    try:
        await client.run()
    except callboard.CallboardError as error:
        code = error.code
    may_listen.set()
    await asyncio.gather(delivering, *calls, return_exceptions=True)
    emit({"end": code})
    listening.cancel()


if __name__ == "__main__":
    asyncio.run(main())
