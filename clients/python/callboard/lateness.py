"""Warns a program that acts on old notifications."""

import time

from .logs import report

LATE = 1.0  # s
RUN_WINDOW = 1 << 30  # only `callboard run` announces it


class Lateness:
    def __init__(self) -> None:
        self._is_in_run = False
        self._has_warned = False

    def welcomed(self, window: int) -> None:
        self._is_in_run = window >= RUN_WINDOW

    def note(self, waiting_since: float) -> None:
        """Notes that the program takes a notification which has waited since that time.monotonic()."""
        waited = time.monotonic() - waiting_since
        if waited > LATE and not self._has_warned and not self._is_in_run:
            self._has_warned = True
            report(f'callboard: the program is slow: it took a notification {waited:.1f} s late; call read for the present value, or pass keep="latest" to skip old matches')
