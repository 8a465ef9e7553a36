"""Wrong options are errors before anything is sent. Run by python_test.go."""

import asyncio
import importlib
import inspect
import json
import math
import sys
import unittest
from collections.abc import Callable
from fractions import Fraction
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from copy_help import blocking_with_help

from callboard import CallboardError, Client, Step, blocking


class Options(unittest.IsolatedAsyncioTestCase):
    async def refused(self, kind: type[Exception], cases: list[tuple[Callable[[], Any], str]]) -> None:
        for call, message in cases:
            with self.subTest(message), self.assertRaisesRegex(kind, message):
                if inspect.isawaitable(result := call()):
                    await asyncio.wait_for(result, 1)

    async def test_unknown_options(self) -> None:
        c, step = Client("b"), Step(1, 0.1, False, [], [])  # the client never connects
        await self.refused(
            TypeError,
            [
                (lambda: c.command("r0", "velocity", 0.5, duration=1), '"duration"; expected one of robot, .*fourth argument'),
                (lambda: c.command("r0", "velocity", 0.5, tll=1), '"tll"; did you mean "ttl"'),
                (lambda: c.command("r0", "velocity", args=[0.5]), 'unknown option "args"'),
                (lambda: c.hold("r0", reson="x"), 'did you mean "reason"'),
                (lambda: c.subscribe("a", "true", minInterval=1), 'did you mean "min_interval"'),
                (lambda: c.subscribe("a", "true", ["r0"]), "positional arguments"),
                (lambda: c.update("a", **{"for": 1}), 'did you mean "for_"'),
                (lambda: c.wait_until("true", timout=1), 'did you mean "timeout"'),
                (lambda: c.watch("true", allowBlind=True), 'did you mean "allow_blind"'),
                (lambda: c.velocity("r0", foward=1), 'did you mean "forward"'),
                (lambda: c.velocity("r0", 0.3, 0.5), "positional argument"),
                (lambda: c.publish("oven", {}, tiem=1), 'did you mean "time"'),
                (lambda: c.start_publish("oven", {}, confirm=False), 'unknown option "confirm"'),
                (lambda: c.request("docks", progres=print), 'did you mean "progress"'),
                (lambda: c.serve("docks", print, atOnce=2), 'did you mean "at_once"'),
                (lambda: step.command("r0", "stop", idex=1), 'did you mean "index"'),
                (lambda: step.velocity("r0", 0.5, 0, 0, 1), "positional arguments"),
                (lambda: Client("b", tokn="x"), 'did you mean "token"'),
                (lambda: blocking.Client("b", tokn="x"), 'did you mean "token"'),
            ],
        )

    async def test_wrong_values(self) -> None:
        batch: list[Any] = []
        c, step = Client("b"), Step(1, 0.1, False, [], batch)
        await self.refused(
            CallboardError,
            [
                (lambda: c.command("r0", "velocity", 0.5, 0, 0, math.nan), r"args\[3\] is nan"),
                (lambda: c.command("r0", "velocity", 0.5, 0, 0, None), r"args\[3\] is None"),
                (lambda: c.command("r0", "stop", ttl=math.inf), "ttl is inf"),
                (lambda: c.command("r0", "stop", index=True), "index is True"),
                (lambda: c.hold("r0", reason=1), "reason is 1"),
                (lambda: c.command("*", "release", label=1), "label is 1"),
                (lambda: c.command(None, "stop"), "robot is None"),
                (lambda: c.subscribe("a", "true", robots="r0"), "robots is 'r0'; expected a list"),
                (lambda: c.subscribe("a", "true", trigger="risng"), 'did you mean "rising"'),
                (lambda: c.update("a", select={"x": 1}), "select.x is 1"),
                (lambda: c.read("r0", ["position.x"]), "expression is .*; expected a string"),
                (lambda: c.read("r0", {"x": 1}), "expression.x is 1"),
                (lambda: c.sleep(-1), "seconds is -1"),
                (lambda: c.velocity("r0", turn=math.nan), "turn is nan"),
                (lambda: c.publish("oven", {}, time=math.nan), "time is nan"),
                (lambda: c.publish("oven", {}, confirm="no"), "confirm is 'no'"),
                (lambda: c.request("docks", ttl=math.nan), "ttl is nan"),
                (lambda: step.velocity("r0", 0.5, 0, math.nan), "turn is nan"),
                (lambda: step.command("r0", "velocity", None), r"args\[0\] is None"),
            ],
        )
        await self.refused(
            ValueError,
            [
                (lambda: Client("b", connect_timeout=math.nan), "connect_timeout is nan"),
                (lambda: Client("b", backoff=(1,)), "backoff has length 1"),
                (lambda: Client(["b"]), r"brokers\[0\] is"),
                (lambda: c.serve("docks", print, at_once=1.5), "at_once is 1.5"),
            ],
        )
        self.assertEqual(batch, [])

    def test_valid_values(self) -> None:
        self.assertEqual(Client("b", client="me", token=None, ack_delay=math.inf, backoff=[1, 2]).id, "me")
        batch: list[Any] = []
        step = Step(1, 0.1, False, [], batch)
        step.velocity("r0", Fraction(1, 2), sideways=0, turn=-1)
        step.command("r0", "motor_power", "on", index=None)
        self.assertEqual([command["args"] for command in batch], [[0.5, 0, -1], ["on"]])

    async def test_numpy_values(self) -> None:
        np = importlib.import_module("numpy")
        batch: list[Any] = []
        step = Step(1, 0.1, False, [], batch)
        step.velocity(np.str_("r0"), *np.array([0.5, 0, -1], dtype=np.float32))
        step.command("r0", "velocity", np.float32(0.5), np.int64(0), np.longdouble(-1), np.array(2, dtype=np.float16), index=np.uint8(1))
        step.command("r0", "motors", np.bool_(True))
        self.assertEqual(json.dumps([[c["args"], c.get("index")] for c in batch]), "[[[0.5, 0.0, -1.0], null], [[0.5, 0, -1.0, 2.0], 1], [[true], null]]")
        await self.refused(CallboardError, [(lambda: step.command("r0", "velocity", np.float32("nan")), r"args\[0\] is nan")])

    def test_signatures_can_be_inspected(self) -> None:
        """The method list hides the built-in type from the annotations of its class."""
        for client in Client, blocking.Client:
            for _, member in inspect.getmembers(client):
                if inspect.isfunction(function := getattr(member, "fget", member)):
                    inspect.signature(function)

    def test_every_call_has_help(self) -> None:
        for client in Client, blocking.Client:
            for name, member in inspect.getmembers(client):
                if not name.startswith("_"):
                    self.assertTrue(member.__doc__, f"{client.__module__}: {name}")
        self.assertEqual(inspect.getsource(blocking), blocking_with_help(), "run testdata/copy_help.py")


if __name__ == "__main__":
    unittest.main()
