"""Lets Ctrl-C, or the end of a run, end a program without a traceback."""

import asyncio
import contextlib
import sys
from collections.abc import Callable, Iterator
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
    """Judges the error in whose handler a call has raised ended. It may be uncaught, since finally sets __context__ as except does."""
    if isinstance(error, Exception):
        return not _is_end_of_run(error)
    return error is not None and _is_fault(error.__context__)


def silence_interrupt(error: BaseException | None) -> None:
    """Takes the error that has ended a client. asyncio.run delivers Ctrl-C as a cancellation.

    The program can still catch KeyboardInterrupt, and otherwise dies of the signal. `python -X dev` keeps the traceback.
    """
    is_interrupt = isinstance(error, KeyboardInterrupt | asyncio.CancelledError)
    if is_interrupt and not sys.flags.dev_mode:
        _install_hook()


@contextlib.contextmanager
def ending_quietly() -> Iterator[None]:
    """Encloses a call that can raise ended."""
    try:
        yield
    except CallboardError as error:
        if error.code == "ended":
            _install_hook()
        raise


def _install_hook() -> None:
    if not isinstance(sys.excepthook, _QuietHook):
        sys.excepthook = _QuietHook(sys.excepthook)
