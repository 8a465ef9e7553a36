"""The blocking front, against a broker that is a few lines, and connections that are lost. Run by python_test.go."""

import asyncio
import contextlib
import json
import os
import queue
import sys
import threading
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from websockets.asyncio.server import serve
from websockets.exceptions import ConnectionClosedError, ConnectionClosedOK
from websockets.typing import Subprotocol

import callboard
from callboard.blocking import Client, Task
from callboard.connection import Connection


class Broker:
    """Answers hello, subscribe, list, command and request, sends notifications for "true" and an error for anything else.

    A server gets a task, and is told that it is cancelled when it says how that comes on.
    """

    def __init__(self) -> None:
        self.done: queue.Queue[Any] = queue.Queue()  # progress and answers of tasks
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        self.acked = 0
        self.requests: list[str] = []  # "wait", "end" and "command", in order
        self.url = asyncio.run_coroutine_threadsafe(self.begin(), self.loop).result()

    async def begin(self) -> str:
        self.server = await serve(self.speak, "127.0.0.1", 0, subprotocols=[Subprotocol("callboard.v1")])
        return f"127.0.0.1:{next(iter(self.server.sockets)).getsockname()[1]}"

    async def speak(self, socket: Any, *_: Any) -> None:
        async def say(**message: Any) -> None:
            await socket.send(json.dumps(message))

        async for text in socket:
            m = json.loads(text)
            match m["op"]:
                case "hello" if m.get("token") == "wrong":
                    await say(op="error", code="unauthorized", message="no such token")
                case "hello":
                    await say(op="welcome", protocol=2, broker="b1", client=m["client"], session="one", attachment=1, heartbeat=60, window=9, brokers=[])
                case "subscribe" if m["condition"] == "true":
                    await say(op="subscribed", id=m["id"], sources=["s"], robots=2)
                    for seq in range(1, 4):
                        await say(op="notify", source="s", seq=seq, robot="r0", interface="laser", index=0, time=seq, subscriptions=[{"id": m["id"]}])
                case "subscribe" if m["condition"] == "false":
                    await say(op="subscribed", id=m["id"], sources=[], robots=0, warning="it is never true")
                case "subscribe":
                    await say(op="error", id=m["id"], code="bad_condition", message="no", position={"line": 1, "column": 2})
                case "list":
                    await say(op="reply", id=m["id"], ok=True, result=["x"])
                case "wait" if m.get("end"):
                    self.requests.append("end")
                case "wait" if m.get("condition") == "malformed":
                    await say(op="reply", id=m["id"], ok=True, result={"cursor": "c", "matches": [7]})
                case "wait":
                    self.requests.append("wait")
                    match = {"source": "w", "seq": 1, "interface": "ranger", "reading": {"min": 1, "angle_min": 0}}
                    await say(op="reply", id=m["id"], ok=True, result={"cursor": "c", "matches": [match] if "condition" in m else [], "done": "timeout" in m})
                case "command":  # like a broker that ignores a hold's reason
                    self.requests.append("command")
                    await say(op="reply", id=m["id"], ok=True)
                case "ack" if "num" in m:  # an ack of a task has a key instead
                    self.acked = m["num"]
                case "request":
                    await say(op="accepted", id=m["id"], key=m["key"], ahead=2)
                    await say(op="progress", id=m["id"], key=m["key"], progress="half")
                    await say(op="reply", id=m["id"], key=m["key"], ok=True, result=[m["body"]])
                case "serve":
                    await say(op="task", id=m["id"], task="t1", queue=m["queue"], body=3, left=3600)
                case "done":
                    self.done.put(m.get("progress") or m.get("body"))
                    if "progress" in m:
                        await say(op="cancelled", task="t1")
                case "unsubscribe":
                    await say(op="reply", id=m["id"], ok=True)

    async def close(self) -> None:
        self.server.close()
        await self.server.wait_closed()

    def end(self) -> None:
        asyncio.run_coroutine_threadsafe(self.close(), self.loop).result()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()


class Blocking(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = Broker()
        self.addCleanup(self.broker.end)

    def test_events(self) -> None:
        with Client(self.broker.url) as client:
            self.assertEqual(client.subscribe("all", "true").robots, 2)
            self.assertEqual(client.list("robots"), ["x"])
            seqs = []
            for event in client:
                if isinstance(event, callboard.Notification):
                    seqs.append(event.seq)
                if len(seqs) == 2:
                    break
            last = client.next(timeout=30)
            assert isinstance(last, callboard.Notification)
            self.assertEqual([*seqs, last.seq], [1, 2, 3])
            self.assertIsNone(client.next(timeout=0.01))
            self.assertEqual(client.state()["num"], {"s": 3})
            client.unsubscribe("all")
        with self.assertRaises(callboard.CallboardError) as gone:
            client.list("robots")
        self.assertEqual(gone.exception.code, "closed")

    def test_leaving_a_watch_ends_it_before_the_next_call(self) -> None:
        with Client(self.broker.url) as client:
            for _ in client.watch("true"):
                break
            client.stop("r0")
            with contextlib.suppress(ZeroDivisionError):
                for _ in client.watch("true"):
                    raise ZeroDivisionError
            client.stop("r0")
        self.assertEqual(self.broker.requests, ["wait", "end", "command"] * 2)

    def test_leaving_an_async_watch_ends_it_before_the_next_call(self) -> None:
        async def main() -> None:
            async with callboard.Client(self.broker.url) as client:
                async for _ in client.watch("true"):
                    break
                await client.stop("r0")
                try:
                    async for _ in client.watch("true"):
                        raise ZeroDivisionError
                except ZeroDivisionError:
                    await client.stop("r0")

        asyncio.run(main())
        self.assertEqual(self.broker.requests, ["wait", "end", "command"] * 2)

    def test_waits_ignore_the_default_timeout(self) -> None:
        with Client(self.broker.url) as client, mock.patch.object(client, "_timeout", 0):
            client.sleep(1, robot="r0")
            self.assertEqual(len(list(client.watch("true", timeout=0))), 1)
            match = client.wait_until("true", timeout=0)
            self.assertEqual((match.laser, match.sonar, match.values()), (match.reading, None, {}))

    def test_malformed_result(self) -> None:
        with Client(self.broker.url) as client, self.assertRaisesRegex(callboard.CallboardError, "violated the protocol"):
            client.wait_until("malformed")

    def test_lock_out(self) -> None:
        with Client(self.broker.url) as client:
            self.assertEqual(client.hold("r0")["warnings"], [])
            with self.assertRaisesRegex(callboard.CallboardError, "did not confirm the lock-out"):
                client.hold("r0", reason="wheel off")

    def test_tasks(self) -> None:
        told: list[Any] = []

        def add(task: Task) -> Any:
            return task.body + 1

        def hang(task: Task) -> Any:
            task.progress("half")
            return "stopped" if task.cancelled.wait(30) else "not told"

        with Client(self.broker.url) as client:
            self.assertEqual(client.request("docks", 7, accepted=told.append, progress=told.append), [7])
            self.assertEqual(told, [2, "half"])
            server = client.serve("docks", add)
            self.assertEqual(self.broker.done.get(timeout=30), 4)
            server.stop()
            self.assertIsNone(server.error)
            hanging = client.serve("docks", hang, at_once=2)
            self.assertEqual(self.broker.done.get(timeout=30), "half")
            self.assertEqual(self.broker.done.get(timeout=30), "stopped")
        assert hanging.error
        self.assertEqual(hanging.error.code, "closed")

    def test_errors(self) -> None:
        with self.assertRaises(callboard.CallboardError) as refused:
            Client(self.broker.url, token="wrong")
        self.assertEqual(refused.exception.code, "unauthorized")
        with Client(self.broker.url) as client:
            with self.assertRaises(callboard.CallboardError) as bad:
                client.subscribe("bad", "1 +")
            self.assertEqual(bad.exception.position, {"line": 1, "column": 2})

    def test_an_event_that_fails_is_not_handled(self) -> None:
        with self.assertRaises(ZeroDivisionError):
            with Client(self.broker.url, client="me", ack_count=1) as client:
                client.subscribe("all", "true")
                for event in client:
                    if isinstance(event, callboard.Notification) and event.seq == 2:
                        event.seq / 0
        self.assertEqual(client.state()["num"], {"s": 1})


class Defaults(unittest.TestCase):
    def test_a_warning_is_logged(self) -> None:
        broker = Broker()
        self.addCleanup(broker.end)
        with Client(broker.url) as client, self.assertLogs("callboard") as logged:
            client.subscribe("never", "false")
        self.assertIn("it is never true", "".join(logged.output))

    def test_a_warning_is_printed_without_logging(self) -> None:
        broker = Broker()
        self.addCleanup(broker.end)
        with Client(broker.url) as client, mock.patch("sys.stderr") as stderr:
            client.subscribe("never", "false")
        self.assertIn("it is never true", repr(stderr.write.call_args_list))

    def test_the_default_address(self) -> None:
        with mock.patch.dict(os.environ, CALLBOARD_URL=""), mock.patch("callboard.client._Config", side_effect=LookupError) as config:
            self.assertRaises(LookupError, callboard.Client)
        self.assertIn("ws://127.0.0.1:8800/ws", repr(config.call_args))


class Lost:
    """A socket whose end the writer is the first to notice."""

    def __init__(self) -> None:
        self.lost = asyncio.Event()
        self.transport = mock.Mock()

    async def send(self, _: Any) -> None:
        self.lost.set()
        raise ConnectionClosedError(None, None)

    async def recv(self) -> str:
        await self.lost.wait()
        for _ in range(5):
            await asyncio.sleep(0)
        raise ConnectionClosedError(None, None)


class Backlogged:
    """A socket that, like a real one, gets the answer to its close frame only after the earlier messages."""

    def __init__(self, unread: int) -> None:
        self.unread = unread
        self.transport = mock.Mock()
        self.closing = asyncio.Event()
        self.answered = asyncio.Event()

    async def recv(self) -> str:
        await self.closing.wait()
        if self.unread == 0:
            self.answered.set()
            raise ConnectionClosedOK(None, None)
        self.unread -= 1
        return "{}"

    async def close(self, *_: Any) -> None:
        self.closing.set()
        await self.answered.wait()


class Connections(unittest.TestCase):
    def test_closing_discards_the_messages_in_flight(self) -> None:
        async def close() -> None:
            socket = Backlogged(100)
            listener = mock.Mock()
            connection = Connection("ws://b/ws", socket, 0, str)
            connection.received = listener
            connection.ended = listener
            connection.start()
            connection.close()
            await connection.gone()
            self.assertEqual(socket.unread, 0)
            listener.assert_not_called()

        asyncio.run(close())

    def test_a_loss_that_the_writer_notices_first(self) -> None:
        async def lose() -> callboard.CallboardError:
            ended: asyncio.Future[callboard.CallboardError] = asyncio.get_running_loop().create_future()
            connection = Connection("ws://b/ws", Lost(), 0, str)
            connection.ended = ended.set_result
            connection.start()
            connection.send({})
            return await asyncio.wait_for(ended, 30)

        self.assertEqual(asyncio.run(lose()).code, "unavailable")


if __name__ == "__main__":
    unittest.main()
