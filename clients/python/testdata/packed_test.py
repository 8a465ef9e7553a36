"""The decoder of packed frames, with the shared cases and mutations of them. Run by python_test.go."""

import json
import random
import sys
import tracemalloc
import unittest
from pathlib import Path
from typing import Any

CLIENTS = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(CLIENTS / "python"))

from callboard import CallboardError  # noqa: E402
from callboard.messages import SUBPROTOCOL_JSON, SUBPROTOCOL_PACKED, read  # noqa: E402
from callboard.packed import MAX_NUMBERS  # noqa: E402

CASES = json.loads((CLIENTS / "conformance/testdata/packed.json").read_text(encoding="utf-8"))
LONGEST_RUN = b"B\xff\xff\x08"  # 32,767 times 8
PIECES = [b"", b"\x00", b"\x01", b"\x80", b"\xff", b"B", b"H", b"f", b"d", b"[]", b"null", b'"', LONGEST_RUN]


def frame_of(segments: bytes) -> bytes:
    return b'{"op":"notify","source":"s","seq":1,"reading":{"r":[]}}\0\0\0\1r' + segments + b"\0"


def mutate(frame: bytes, source: random.Random) -> bytes:
    """Makes one or two edits, most of them in the lists."""
    for _ in range(source.randint(1, 2)):
        first = 0 if source.random() < 0.3 else max(frame.find(0), 0)
        offset = source.randint(first, len(frame))
        piece = source.choice(PIECES) if source.random() < 0.5 else source.randbytes(1)
        frame = frame[:offset] + piece + frame[offset + source.randint(0, 2) :]
    return frame


def count_elements(value: Any) -> int:
    if isinstance(value, dict):
        return sum(map(count_elements, value.values()))
    if isinstance(value, list):
        return len(value) + sum(count_elements(child) for child in value[:8])
    return 0


class Packed(unittest.TestCase):
    def test_valid_frames_equal_their_json(self) -> None:
        self.assertTrue(CASES["valid"])
        for case in CASES["valid"]:
            with self.subTest(case["name"]):
                message, _ = read(bytes.fromhex(case["frame"]), SUBPROTOCOL_PACKED)
                self.assertEqual(repr(message), repr(json.loads(case["json"])))  # 8 differs from 8.0

    def test_bad_frames_are_errors(self) -> None:
        self.assertTrue(CASES["bad"])
        for case in CASES["bad"]:
            with self.subTest(case["name"]), self.assertRaisesRegex(CallboardError, "a malformed packed frame: ."):
                read(bytes.fromhex(case["frame"]), SUBPROTOCOL_PACKED)

    def test_a_frame_needs_the_subprotocol(self) -> None:
        with self.assertRaisesRegex(CallboardError, "a binary message, expected text"):
            read(frame_of(LONGEST_RUN), SUBPROTOCOL_JSON)

    def test_runs_count_in_the_size(self) -> None:
        message, size = read(frame_of(LONGEST_RUN * 32 + b"B\x20\x80\x08"), SUBPROTOCOL_PACKED)
        self.assertEqual(len(message["reading"]["r"]), MAX_NUMBERS)
        self.assertGreater(size, MAX_NUMBERS)

    def test_inflation_stops_at_the_limit(self) -> None:
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        with self.assertRaisesRegex(CallboardError, "more than 1048576 numbers"):
            read(frame_of(LONGEST_RUN * 400), SUBPROTOCOL_PACKED)
        _, peak = tracemalloc.get_traced_memory()
        self.assertLess(peak, 16 << 20)

    def test_mutated_frames_are_valid_or_errors(self) -> None:
        source = random.Random(1)
        frames = [bytes.fromhex(case["frame"]) for case in CASES["valid"]]
        rounds = 5000
        accepted = 0
        for _ in range(rounds):
            frame = mutate(source.choice(frames), source)
            with self.subTest(frame=frame.hex()):
                try:
                    message, size = read(frame, SUBPROTOCOL_PACKED)
                except CallboardError as error:
                    self.assertEqual(error.code, "bad_message")
                    continue
                accepted += 1
                self.assertEqual(message["op"], "notify")
                self.assertLess(count_elements(message), size)
        self.assertTrue(rounds // 50 < accepted < rounds // 2, accepted)


if __name__ == "__main__":
    unittest.main()
