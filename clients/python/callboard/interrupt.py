"""Lets Ctrl-C, or the end of a run, end a program without a traceback."""

import asyncio
import sys
from collections.abc import Callable
from types import TracebackType

from .errors import CallboardError

type Hook = Callable[[type[BaseException], BaseException, TracebackType | None], object]


class _QuietHook:
    """A sys.excepthook that prints nothing for KeyboardInterrupt, and exits with status 0 at the end of a run."""

    def __init__(self, previous: Hook) -> None:
        self._previous = previous

    def __call__(self, kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        if _is_end_of_run(error):
            raise SystemExit
        if not isinstance(error, KeyboardInterrupt):
            self._previous(kind, error, trace)


def _is_end_of_run(error: BaseException | None) -> bool:
    if isinstance(error, BaseExceptionGroup):
        return all(_is_end_of_run(one) for one in error.exceptions)
    return isinstance(error, CallboardError) and error.code == "ended" and not _is_fault(error.__context__)


def _is_fault(error: BaseException | None) -> bool:
    """Judges the error during whose cleanup a call has raised ended."""
    return isinstance(error, Exception) and not _is_end_of_run(error)


def silence_interrupt(error: BaseException | None) -> None:
    """Takes the error that has ended a client. asyncio.run delivers Ctrl-C as a cancellation.

    The program can still catch KeyboardInterrupt, and otherwise dies of the signal. `python -X dev` keeps the traceback.
    """
    is_interrupt = isinstance(error, KeyboardInterrupt | asyncio.CancelledError) or _is_end_of_run(error)
    if is_interrupt and not sys.flags.dev_mode and not isinstance(sys.excepthook, _QuietHook):
        sys.excepthook = _QuietHook(sys.excepthook)
