"""The steps loop: in lockstep under `callboard run`, and otherwise live."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

from .connection import Connection
from .drive import Send
from .errors import CallboardError, closed
from .events import PREVIOUS_SESSION, Attached, Detached, Failure, Fault, Gap, Notification, Stepped
from .hold import refused_by_hold
from .live import Live
from .messages import Message, check_size
from .names import CommandName
from .options import checked
from .queue import Queue
from .session import Session


@dataclass(slots=True)
class Step:
    """One step of a simulation, or of live robots."""

    number: int  # from 1
    time: float  # simulated or recorded seconds; live: real seconds since the first loop began
    done: bool  # this is the last step, so its commands are not sent; never with live robots
    notifications: list[Notification]
    _batch: list[Message] = field(repr=False)
    # By robot, the rules that reduced a velocity queued in the previous step. Live: of the answers since then.
    limited_by: dict[str, list[str]] = field(default_factory=dict)
    skipped: int = 0  # live readings since the previous step that newer ones replaced, or that the broker lost
    interrupted: dict[str, str] = field(default_factory=dict)  # by robot, why a motion ended early or did not start

    @checked
    def command(self, robot: str, name: CommandName, *args: Any, interface: str | None = None, index: int | None = None) -> None:
        """Queues a command, which takes effect before the next step."""
        command: Message = {"robot": robot, "name": name, "args": list(args)}
        if interface is not None:
            command["interface"] = interface
        if index is not None:
            command["index"] = index
        self._batch.append(command)

    @checked
    def velocity(self, robot: str, forward: float, sideways: float, turn: float) -> None:
        """Queues a velocity command, in m/s and rad/s."""
        self.command(robot, "velocity", float(forward), float(sideways), float(turn))


class Steps:
    """Iterates over steps. A loop that was left or cancelled can be resumed."""

    def __init__(self, session: Session, queue: Queue, next_event: Callable[[], Awaitable[object]], command: Send) -> None:
        self._session, self._queue, self._next_event, self._command = session, queue, next_event, command
        self._live: Live | None = None
        self._number = 0  # of the last step
        self._connection: Connection | None = None
        self._batch: list[Message] = []
        self._sent: list[Message] | None = None  # the commands of the step in flight
        self._notifications: list[Notification] = []
        self._done = False
        self._error: CallboardError | None = None

    def __aiter__(self) -> Steps:
        return self

    async def __anext__(self) -> Step:
        if self._error:
            raise self._error
        if self._done:
            await self.leave()
            raise StopAsyncIteration
        try:
            if not self._live and self._sent is None:
                self._send()
            step = await (self._live_step(self._live) if self._live else self._receive())
            self._number = step.number
            return step
        except CallboardError as error:
            self._error = error
            self._queue.lockstep = False
            await self.leave()
            raise

    async def leave(self) -> None:
        """Stops the robots that a live loop drives."""
        if self._live:
            await self._live.leave()

    async def _live_step(self, live: Live) -> Step:
        formed = await live.step(self._batch)
        limited_by, interrupted = live.drive.report()
        self._done = formed.done
        return Step(self._number + 1, formed.time, formed.done, formed.notifications, self._batch, limited_by, formed.skipped, interrupted)

    def _send(self) -> None:
        self._connection = self._connection or self._session.connection
        if not self._connection or self._connection.over:
            raise _lost()
        message: Message = {"op": "step", "commands": self._batch}
        check_size(message)
        self._queue.lockstep = True
        self._connection.send(message)
        self._sent = self._batch.copy()
        self._batch.clear()

    async def _receive(self) -> Step:
        while True:
            try:
                event = await self._next_event()
            except StopAsyncIteration:
                raise closed() from None
            match event:
                case Notification():
                    self._notifications.append(event)
                case Stepped():
                    return self._finish(event)
                case Failure() if self._number == 0 and _refuses_steps(event.error):
                    self._queue.lockstep = False
                    self._session.acknowledge()
                    self._live = Live(self._session, self._next_event, self._command, self._notifications)
                    return await self._live_step(self._live)
                case Failure():
                    raise event.error
                case Detached():
                    raise _lost() from event.error
                case Attached() if self._session.connection not in (None, self._connection):
                    raise _lost()
                case Gap() if event.source == PREVIOUS_SESSION:
                    pass
                case Gap() | Fault():
                    raise CallboardError("lost", f"notifications from {event.source} are missing or out of sequence")

    def _finish(self, end: Stepped) -> Step:
        step = Step(end.number, end.time, end.done, self._notifications, self._batch, {e["robot"]: e["limited_by"] for e in end.limited})
        sent = self._sent or []
        for info in end.errors:
            index = int(info["index"])
            if index >= len(sent) or not refused_by_hold(CallboardError.of(info)):
                raise _refused(info, sent)
            step.interrupted[sent[index]["robot"]] = info["message"]
        self._sent, self._notifications, self._done = None, [], end.done
        return step


def _refuses_steps(error: CallboardError) -> bool:
    """Recognizes a live broker's answer to a step message."""
    return error.id is None and error.code == "bad_message" and '"step"' in error.message


def _lost() -> CallboardError:
    return CallboardError("lost", "the connection to the simulation was lost")


def _refused(info: Message, sent: list[Message]) -> CallboardError:
    error, index = CallboardError.of(info), int(info["index"])
    if index >= len(sent):
        return error
    return CallboardError(error.code, f'command "{sent[index]["name"]}" for robot "{sent[index]["robot"]}": {error.message}')
