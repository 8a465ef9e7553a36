"""Mistakes are reported, and nothing hangs. python_test.go starts the servers."""

import asyncio
import base64
import contextlib
import inspect
import io
import json
import math
import multiprocessing
import os
import pickle
import signal
import sys
import time
import typing
import unittest
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any
from unittest import mock

import callboard
from callboard import CallboardError, Notification
from callboard.blocking import Client
from library_test import Broker

URL = os.environ["CALLBOARD_URL"]
UNTRUSTED = os.environ["UNTRUSTED_URL"]
DOWN = os.environ["DOWN_URL"]


def subscribe_badly() -> None:
    with Client(URL) as client:
        client.subscribe("bad", "1 +")


def throw(error: BaseException) -> None:
    raise error


class Mistakes(unittest.TestCase):
    def setUp(self) -> None:
        signal.alarm(60)  # a hang ends the process
        signal.signal(signal.SIGINT, signal.default_int_handler)

    def refused(self, code: str, message: str, call: Callable[..., Any], *args: Any, **options: Any) -> None:
        with self.assertRaisesRegex(CallboardError, message) as raised:
            call(*args, **options)
        self.assertEqual(raised.exception.code, code)

    def fake_broker(self) -> Broker:
        broker = Broker()
        self.addCleanup(broker.end)
        return broker

    def test_infinity_is_null(self) -> None:
        def handle(task: Any) -> Any:
            task.progress(math.nan)
            return [math.inf, task.body]

        with Client(URL) as client:
            client.serve("infinite", handle)
            self.assertEqual(client.request("infinite", 1), [None, 1])
            self.assertEqual(client.request("infinite", [math.inf]), [None, [None]])

    def test_an_unsendable_answer_fails_only_its_task(self) -> None:
        handlers: dict[str, Callable[[], Any]] = {
            "division by zero": lambda: 1 / 0,
            "StopIteration": lambda: next(iter([])),
            "SystemExit": sys.exit,
            "bad name": lambda: throw(OSError("bad name \udc80")),
            "not JSON serializable": object,
            "surrogates": lambda: "\udc80",
            "nested": lambda: json.loads("[" * 70 + "]" * 70),
            "the limit is": lambda: [0.5] * 150_000,
            "waits for the handler": lambda: server.stop(),
        }
        with Client(URL, cbor=True) as client:
            server = client.serve("unsendable", lambda task: handlers.get(task.body, int)())
            for reason in handlers:
                with contextlib.redirect_stderr(io.StringIO()) as printed:
                    self.refused("failed", reason, client.request, "unsendable", reason)
                self.assertRegex(printed.getvalue(), f"(?s)'unsendable' failed.*Traceback.*{reason}")
            self.assertEqual(client.request("unsendable"), 0)

    def test_a_coroutine_that_stops_its_own_server(self) -> None:
        async def main() -> None:
            async with callboard.Client(URL) as client:
                server = client.serve("stopping", lambda _: server.stop())
                await client.request("stopping")

        with self.assertLogs("callboard"):
            self.refused("failed", "waits for the handler", asyncio.run, main())

    def test_an_error_in_a_pool(self) -> None:
        error = CallboardError("bad_condition", "no", id="near", position={"line": 1, "column": 2})
        self.assertEqual(vars(pickle.loads(pickle.dumps(error))), vars(error))
        with multiprocessing.get_context("fork").Pool(1) as pool:
            self.refused("bad_condition", ".", pool.apply, subscribe_badly)

    def test_a_forked_child(self) -> None:
        def child() -> None:
            signal.alarm(30)
            self.refused("closed", "forked", client.list, "robots")
            self.refused("closed", "forked", client.next, 1)
            self.refused("closed", "forked", asyncio.run, client._client.list("robots"))
            client.close()

        with Client(URL) as client:
            process = multiprocessing.get_context("fork").Process(target=child)
            with self.assertWarnsRegex(DeprecationWarning, "multi-threaded"):
                process.start()
            process.join()
            self.assertEqual(process.exitcode, 0)
            client.list("robots")

    def test_a_client_that_was_never_started(self) -> None:
        async def main() -> None:
            early = callboard.Client(URL)
            running = asyncio.create_task(early.run())
            await early.list("robots")
            calls = [
                callboard.Client(URL).subscribe("all", "true"),
                callboard.Client(URL).command("r0", "stop"),
                callboard.Client(URL).publish("oven", {}),
                callboard.Client(URL).request("docks"),
                callboard.Client(URL).serve("docks", print).wait(),
                anext(callboard.Client(URL)),
            ]
            for error in await asyncio.gather(*calls, return_exceptions=True):
                self.assertIn("not started", str(error))
            await early.list("robots")
            await early.close()
            await running

        asyncio.run(main())

    def test_a_call_inside_progress(self) -> None:
        results = []
        with Client(self.fake_broker().url) as client, self.assertLogs("callboard") as logged:
            client.request("docks", accepted=lambda _: 1 / 0, progress=lambda _: results.append(client.list("robots")))
        self.assertEqual(results, [["x"]])
        self.assertIn("ZeroDivisionError", logged.output[0])

    def test_a_call_inside_choose(self) -> None:
        clients: list[Client] = []
        with Client(self.fake_broker().url, choose=lambda *_: [c.list("robots") for c in clients]) as client, self.assertLogs("callboard") as logged:
            clients.append(client)
            client.move(self.fake_broker().url)
        self.assertIn("cannot call the client", "".join(logged.output))

    def test_ctrl_c_during_a_backlog(self) -> None:
        handled = []

        def handle(event: callboard.Event) -> None:
            handled.append(event)
            if len(handled) == 1:
                signal.raise_signal(signal.SIGINT)
            time.sleep(0.06)

        async def main() -> None:
            async with callboard.Client(self.fake_broker().url) as client:
                await client.subscribe("all", "true")
                await client.list("robots")  # its reply follows the notifications
                async for event in client:
                    handle(event)

        self.assertRaises(KeyboardInterrupt, asyncio.run, main())
        self.assertEqual(len(handled), 1)

    def test_ctrl_c_loses_no_event(self) -> None:
        def interrupt(future: Future[Any], timeout: None = None) -> None:
            future.exception()
            raise KeyboardInterrupt

        with Client(self.fake_broker().url) as client:
            client.subscribe("all", "true")
            self.assertIsInstance(next(client), callboard.Attached)
            with mock.patch.object(Future, "result", interrupt):
                self.assertRaises(KeyboardInterrupt, next, client)
            self.assertEqual(next(client).seq, 1)

    def test_polling(self) -> None:
        with Client(self.fake_broker().url) as client:
            client.subscribe("all", "true")
            client.list("robots")
            events = iter(lambda: client.next(0), None)
            self.assertEqual([e.seq for e in events if isinstance(e, Notification)], [1, 2, 3])

    def test_timeouts_while_the_broker_is_down(self) -> None:
        broker = self.fake_broker()
        with Client(broker.url, timeout=2) as client:
            asyncio.run_coroutine_threadsafe(broker.close(), broker.loop).result()
            next(e for e in client if isinstance(e, callboard.Detached))
            self.refused("unavailable", "timeout of 2 s", client.list, "robots")
            for call, *args in [(client.subscribe, "all", "true"), (client.hold, "r0"), (client.publish, "oven", {}), (client.request, "docks")]:
                self.refused("unavailable", "timeout of 0.01 s", call, *args, timeout=0.01)
                self.refused("bad_message", "timeout is nan", call, *args, timeout=math.nan)

    def test_only_a_stop_outlasts_its_timeout(self) -> None:
        reconnected = asyncio.Event()
        sent = []

        async def command(robot, name):
            await reconnected.wait()
            sent.append(name)

        with Client(URL) as client:
            client._client.command = command
            for name in ("velocity", "stop"):
                self.refused("unavailable", "timeout", client.command, "r0", name, timeout=0.01)
            client.list("robots")
            client._loop.call_soon_threadsafe(reconnected.set)
            client.list("robots")
        self.assertEqual(sent, ["stop"])

    def test_an_identical_subscribe(self) -> None:
        with Client(URL, client="notebook") as client:
            first = client.subscribe("near", "laser.min < 1", robots=("r*",))
            self.assertEqual(client.subscribe("near", "laser.min < 1", robots=["r*"]), first)
            self.refused("conflict", "in use", client.subscribe, "near", "laser.min < 1")
            self.refused("conflict", "in use", client.subscribe, "near", "laser.min < 2", robots=["r*"])
        with Client(URL, resume=client.state()) as client:
            self.assertEqual(client.subscribe("near", "laser.min < 1", robots=["r*"]).id, "near")

    def test_a_rejected_certificate(self) -> None:
        self.refused("unavailable", ".", Client, DOWN)
        self.refused("bad_certificate", "self.signed", Client, DOWN, UNTRUSTED)

        async def main() -> None:
            rounds: asyncio.Queue[str] = asyncio.Queue()
            client = callboard.Client(UNTRUSTED, backoff=(0, 0), choose=lambda current, _: rounds.put_nowait(current))
            running = asyncio.create_task(client.run())
            for _ in range(3):
                await rounds.get()
            await client.close()
            await running

        with contextlib.redirect_stderr(io.StringIO()) as printed:
            asyncio.run(main())
        self.assertEqual(printed.getvalue().count("certificate was rejected"), 1)

    def test_messages_and_locked_out(self) -> None:
        with Client(URL) as client:
            client.subscribe("raw", "laser.count > 0", messages=True)
            self.assertTrue(base64.b64decode(next(e for e in client if isinstance(e, Notification)).messages))
            self.assertIs(client.hold("r0")["locked_out"], False)
            self.assertIs(client.hold("r0", reason="wheel off")["locked_out"], True)

    def test_the_blocking_client_types_every_option(self) -> None:
        for name in ["__init__", "subscribe", "update", "command", "publish", "start_publish"]:
            options = inspect.getfullargspec(inspect.unwrap(getattr(callboard.Client, name))).kwonlyargs
            *_, rest = inspect.signature(getattr(Client, name)).parameters.values()
            (typed,) = typing.get_args(rest.annotation)
            self.assertCountEqual(typed.__annotations__, options)


if __name__ == "__main__":
    unittest.main()
