"""A program's attachment to a network of brokers."""

import asyncio
import builtins
import os
import ssl as tls
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from time import monotonic
from typing import Any, Callable, Self, cast, overload

from .errors import CallboardError, closed, forked
from .events import BlindCause, Event, Notification, State, Subscribed
from .hold import HoldResult, has_pattern, require_confirmed, require_locked_out
from .interrupt import silence_interrupt
from .lockstep import Step, Steps
from .names import CommandName, Keep, Trigger
from .options import checked, checked_reading
from .queue import Item, Queue
from .roam import Roamer
from .roster import Broker, broker_url
from .serve import Handler, Server
from .session import Session
from .waits import Waits, Watch

START_WAIT = 1.0  # s that a call waits for another task to start the client
YIELD_INTERVAL = 0.05  # s for which a backlog of events may keep the event loop from running


@dataclass
class _Config:
    brokers: list[str]
    client: str
    anonymous: bool
    token: str
    resume: State | None
    choose: Callable[[str, list[Broker]], list[str] | None] | None
    ssl: tls.SSLContext | None
    compression: bool
    cbor: bool
    connect_timeout: float
    backoff: tuple[float, float]
    ack_count: int
    ack_bytes: int
    ack_delay: float


class Client:
    """A client of Callboard. Its methods are for one event loop.

    brokers are addresses ("host:port", ws://…, wss://…), best first; those that
    a welcome names are known besides. The default is $CALLBOARD_URL, or else
    ws://127.0.0.1:8800/ws.

    client is the lasting id of this program; the default is a random one, which
    ends with the program. anonymous attaches without one: nothing is
    acknowledged, nor kept over a lost connection. resume goes on where an
    earlier program was: what state() returned there.

    choose says which brokers to be attached to, best first: it is asked when one
    was lost (current is then "") and when a welcome has named some. Nothing means
    the default: stay as long as the current one lives; then the others, nearest
    first.

    cbor speaks CBOR instead of JSON: numbers that are not finite come as themselves,
    not as None.

    Times are seconds. Acknowledgements go out after ack_count notifications,
    ack_bytes characters, or ack_delay. What has come and is not handled is bounded
    by queue_count and queue_bytes: beyond them the connection is dropped, and
    resumed when half is handled.

    ``async with`` attaches at once, and fails if no broker takes the client. Ctrl-C
    within it ends the program without a traceback, except under ``python -X dev``.
    ``run`` waits patiently.
    """

    @checked
    def __init__(
        self,
        *brokers: str,
        client: str = "",
        anonymous: bool = False,
        token: str = "",
        resume: State | None = None,
        choose: Callable[[str, builtins.list[Broker]], builtins.list[str] | None] | None = None,
        ssl: tls.SSLContext | None = None,
        compression: bool = False,
        cbor: bool = False,
        connect_timeout: float = 10,
        backoff: tuple[float, float] = (0.1, 5),
        ack_count: int = 64,
        ack_bytes: int = 256 << 10,
        ack_delay: float = 0.1,
        queue_count: int = 1 << 16,
        queue_bytes: int = 64 << 20,
    ) -> None:
        if not brokers:
            brokers = (os.environ.get("CALLBOARD_URL") or "ws://127.0.0.1:8800/ws",)
        if anonymous and (client or resume):
            raise ValueError("callboard: an anonymous client cannot have an id or a state to resume")
        config = _Config(
            [broker_url(b) for b in brokers], client, anonymous, token, resume, choose, ssl, compression, cbor, connect_timeout, backoff, ack_count, ack_bytes, ack_delay
        )
        self._config = config
        self._queue = Queue(queue_count, queue_bytes)
        self._session = Session(config, self._queue)
        self._steps = Steps(self._session, self._queue, self._next_event, self._step_command)
        self._waits = Waits(self._session.polls, self._session.lateness)
        self._roamer: Roamer | None = None
        self._item: Item | None = None  # in the program's hands
        self._over: asyncio.Event = asyncio.Event()
        self._error: CallboardError | None = None  # what ended it
        self._pid = os.getpid()
        self._yielded_at = monotonic()

    async def __aenter__(self) -> Self:
        roamer = self._start()
        roamer.first = asyncio.get_running_loop().create_future()
        try:
            await roamer.first
        except BaseException as error:
            silence_interrupt(error)
            await self.close()
            raise
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: Any) -> None:
        silence_interrupt(error)
        if kind is None:
            self._handled()
        await self.close()

    def _start(self) -> Roamer:
        if self._roamer:
            raise RuntimeError("callboard: the client has already been started")
        if self._error:
            raise self._error
        self._pid = os.getpid()
        self._roamer = Roamer(self._config, self._session, self._queue, self._ended)
        self._roamer.start()
        return self._roamer

    async def run(self) -> None:
        """Attaches and stays attached until close, or until going on makes no sense: taken over, unauthorized, forbidden."""
        self._start()
        try:
            await self._over.wait()
        finally:
            await self.close()
        if self._error:
            raise self._error

    async def close(self) -> None:
        """Closes the client: its velocities stop, what was handled is acknowledged, and the subscriptions of a random id end."""
        if self._roamer and not self._over.is_set() and self._pid == os.getpid():
            self._session.lease.end()
            await self._steps.leave()
            await self._roamer.stop()
            self._session.end(closed())
            self._ended(None)

    def _ended(self, error: CallboardError | None) -> None:
        self._error = error
        self._over.set()
        self._queue.close()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Event:
        """Returns the next event; the one before is handled by now, and so acknowledged. What ended the client is raised."""
        self._expect_running()
        await self._steps.leave()
        if monotonic() - self._yielded_at > YIELD_INTERVAL:
            self._handled()
            await asyncio.sleep(0)  # Ctrl-C cancels a task only when it is suspended
            self._yielded_at = monotonic()
        return await self._next_program_event()

    async def _next_program_event(self) -> Event:
        """Like _next_event, outside a steps loop."""
        event = await self._next_event()
        if self._item and self._item.arrived_at is not None:
            self._session.lateness.note(self._item.arrived_at)
        return event

    async def _step_command(self, command: dict[str, Any]) -> Any:
        self._open()
        return await self._session.request({"op": "command", **command})

    async def _next_event(self) -> Event:
        self._handled()
        self._item = await self._queue.take()
        if self._item is None:
            if self._error:
                raise self._error
            raise StopAsyncIteration
        if self._item.topic:
            self._session.latest.taken(self._item)
        return cast(Event, self._item.event)  # only the lockstep loop gets Stepped

    def steps(self) -> AsyncIterator[Step]:
        """Drives the simulation of `callboard run`: ``async for step in client.steps()``.

        Each iteration sends the queued commands, advances the world by one step and
        yields all of that step's notifications. A refused command, a failed subscription
        or a lost connection raises CallboardError, which is final. The loop consumes the
        client's events, so do not iterate over the client at the same time.

        Against a live broker, the readings pace the loop and it survives a lost connection.
        A velocity ends 0.5 s after the loop last advanced. An error, closing the client
        or reading its events stops the robots at once. On a replay, a step has the
        notifications of one timestamp, none is skipped, and the last step is done.
        """
        self._refuse_fork()
        return self._steps

    def _handled(self) -> None:
        item, self._item = self._item, None
        if item:
            self._session.handled(item)

    @property
    def id(self) -> str:
        """The client id in use, "" if it is anonymous."""
        return self._session.client

    @property
    def known(self) -> builtins.list[Broker]:
        """The brokers that the client may attach to."""
        return self._roamer.roster.known() if self._roamer else []

    def state(self) -> State:
        """Returns what a later program needs to go on from here."""
        return self._session.state()

    def blind(self, id: str) -> builtins.list[BlindCause]:
        """Returns the robots for which a subscription lacks an input, as the broker last reported them."""
        s = self._session.subscriptions.get(id)
        return list(s.blind) if s else []

    def _refuse_fork(self) -> None:
        if self._roamer and self._pid != os.getpid():
            raise forked()

    def _expect_running(self) -> None:
        """Keeps a call from waiting forever. Calls that precede run() stay queued, in order."""
        self._refuse_fork()
        if not self._roamer:
            asyncio.get_running_loop().call_later(START_WAIT, self._end_unless_started)

    def _end_unless_started(self) -> None:
        if not self._roamer:
            error = CallboardError("closed", 'the client was not started before its first call; use "async with Client() as client", or run()')
            self._session.end(error)
            self._ended(error)

    def _open(self) -> None:
        self._expect_running()
        self._refuse_ended()

    def _refuse_ended(self) -> None:
        if self._over.is_set():
            raise self._error or closed()

    @checked
    async def velocity(self, robot: str, *, forward: float = 0, turn: float = 0, sideways: float = 0, duration: float | None = None, detach: bool | None = None) -> Any:
        """Drives a robot, in m/s and rad/s. A positive turn is to the left.

        The velocity lasts until another replaces it, for duration seconds of the robot's
        time, or until the client closes or hangs for 3 s. With detach it outlasts the
        client. If rules reduced it, the result is {"limited_by": [names]}.
        For a pattern, it raises unless every robot has confirmed.
        """
        durations = [] if duration is None else [duration]
        return await self._move_robots(robot, "velocity", float(forward), float(sideways), float(turn), *durations, detach=detach)

    @checked
    async def stop(self, robot: str) -> None:
        """Stops a robot, or all that match a pattern. Raises unless every robot has confirmed."""
        await self._move_robots(robot, "stop")

    async def _move_robots(self, robot: str, name: CommandName, *args: float, detach: bool | None = None) -> Any:
        result = await self.command(robot, name, *args, detach=detach)
        return require_confirmed(result) if has_pattern({"robot": robot, "name": name}) else result

    @overload
    async def read(self, robot: str, expression: str) -> Any: ...
    @overload
    async def read(self, robot: str, expression: Mapping[str, str]) -> dict[str, Any]: ...
    @checked
    async def read(self, robot: str, expression: str | Mapping[str, str]) -> Any:
        """Returns the present value of an expression, such as "laser.front".

        A map of names to expressions gives a map of values, all from one step. It never
        returns an outdated value: it raises CallboardError (blind), with the cause.
        """
        self._open()
        return await self._waits.read(robot, expression)

    @checked
    async def wait_until(
        self,
        condition: str,
        *,
        robot: str | None = None,
        timeout: float | None = None,
        allow_blind: bool | None = None,
        robots: builtins.list[str] | None = None,
        devices: builtins.list[str] | None = None,
        trigger: Trigger | None = None,
        min_interval: float | None = None,
        for_: float | None = None,
        select: dict[str, str] | None = None,
        keep: Keep | None = None,
        initial: bool | None = None,
        messages: bool | None = None,
    ) -> Notification:
        """Returns the first match of a condition, at once if it already holds.

        It takes the options of subscribe, and robot for a single one. timeout is in seconds
        of the robot's time; the default is no limit. It raises CallboardError with the code:

        - blind, if an input is missing for a robot that the call names or the program
          drives. Other blind robots are logged, as are all with allow_blind.
        - interrupted, if the program's velocity for one of its robots has ended early.
        - lost, if a match may be missing.
        - timeout, or ended at the end of `callboard run`.
        """
        self._open()
        options = _fields(robots=robots, devices=devices, trigger=trigger, min_interval=min_interval, for_=for_, select=select, keep=keep, initial=initial, messages=messages)
        return await self._waits.until(_fields(condition=condition, robot=robot, timeout=timeout, allow_blind=allow_blind) | options)

    @checked
    def watch(
        self,
        condition: str,
        *,
        robot: str | None = None,
        timeout: float | None = None,
        allow_blind: bool | None = None,
        robots: builtins.list[str] | None = None,
        devices: builtins.list[str] | None = None,
        trigger: Trigger | None = None,
        min_interval: float | None = None,
        for_: float | None = None,
        select: dict[str, str] | None = None,
        keep: Keep | None = None,
        initial: bool | None = None,
        messages: bool | None = None,
    ) -> Watch:
        """Returns an iterator over the matches of a condition. Leaving the loop ends its subscription.

        It has the options and errors of wait_until, but ends without an error at its
        timeout, or at the end of `callboard run`. If the loop's body is slower than the
        matches, pass keep="latest" to skip old ones.
        """
        self._open()
        options = _fields(robots=robots, devices=devices, trigger=trigger, min_interval=min_interval, for_=for_, select=select, keep=keep, initial=initial, messages=messages)
        return self._waits.watch(_fields(condition=condition, robot=robot, timeout=timeout, allow_blind=allow_blind) | options)

    @checked
    async def sleep(self, seconds: float, *, robot: str | None = None, robots: builtins.list[str] | None = None) -> None:
        """Waits for that much of a robot's time. With several robots, by default all, the first to reach it ends the wait.

        It raises CallboardError (interrupted) if the program's velocity for one of them
        ends early, and (ended) at the end of `callboard run`.
        """
        self._open()
        await self._waits.sleep(_fields(timeout=seconds, robot=robot, robots=robots))

    @checked
    async def subscribe(
        self,
        id: str,
        condition: str,
        *,
        robots: builtins.list[str] | None = None,
        devices: builtins.list[str] | None = None,
        trigger: Trigger | None = None,
        min_interval: float | None = None,
        for_: float | None = None,
        select: dict[str, str] | None = None,
        keep: Keep | None = None,
        initial: bool | None = None,
        messages: bool | None = None,
    ) -> Subscribed:
        """Asks for notifications and returns when the subscription is in force, or raises the broker's error.

        robots and devices are names or patterns, all by default. trigger is
        "every" matching reading (the default), "rising" or "change". min_interval
        and for_ are seconds of the readings' time. select maps names to
        expressions, which are sent instead of the reading. keep is "all" (the
        default), or "latest": of what waits only the newest per robot and device.
        initial also tests the latest readings at once, as "change" always does.
        messages sends the original Player messages instead of the reading.
        The subscription goes on over lost connections. Repeating an identical call
        changes nothing.
        """
        self._open()
        fields = _fields(robots=robots, devices=devices, trigger=trigger, min_interval=min_interval, for_=for_, select=select, keep=keep, initial=initial, messages=messages)
        return await self._session.subscribe({"id": id, "condition": condition, **fields})

    @checked
    async def update(
        self,
        id: str,
        *,
        condition: str | None = None,
        robots: builtins.list[str] | None = None,
        devices: builtins.list[str] | None = None,
        trigger: Trigger | None = None,
        min_interval: float | None = None,
        for_: float | None = None,
        select: dict[str, str] | None = None,
        keep: Keep | None = None,
        initial: bool | None = None,
        messages: bool | None = None,
    ) -> Subscribed:
        """Changes a subscription. Nothing is missed, nothing comes twice; after an error all is as it was."""
        self._open()
        fields = _fields(condition=condition, robots=robots, devices=devices, trigger=trigger, min_interval=min_interval, for_=for_, select=select, keep=keep, initial=initial, messages=messages)
        return await self._session.change(id, "update", fields)

    async def unsubscribe(self, id: str) -> None:
        """Ends a subscription. What is still on its way may come until then."""
        self._open()
        await self._session.change(id, "unsubscribe", {})

    @checked
    async def command(
        self,
        robot: str,
        name: CommandName,
        *args: Any,
        interface: str | None = None,
        index: int | None = None,
        ttl: float | None = None,
        key: str | None = None,
        detach: bool | None = None,
        untimed: bool | None = None,
        reason: str | None = None,
        label: str | None = None,
    ) -> Any:
        """Sends a command to a robot, once attached, and returns its result.

        It is never sent twice: a connection that is lost before the answer is an
        error (lost). ttl is how many seconds it may wait for the robot. With a key,
        a lasting name that is unique for this client, it is carried out once,
        whatever becomes of connections and brokers meanwhile.

        A velocity ends when the client closes, or its event loop is blocked for 3 s. With
        detach it continues. Its duration, the fourth argument, counts the robot's time.
        With untimed it counts real time, as a joystick needs.

        A reason makes a hold a lock-out. A label marks a hold, and a release with a
        label ends only the holds that have it.

        A velocity that rules reduced returns {"limited_by": [names]}. A velocity or stop
        for a pattern returns each robot's outcome in "robots", even if some have failed.
        """
        self._open()
        fields = _fields(args=list(args) or None, interface=interface, index=index, ttl=ttl, key=key, detach=detach, untimed=untimed, reason=reason, label=label)
        return await self._session.request({"op": "command", "robot": robot, "name": name, **fields})

    @checked
    async def hold(self, robot: str, *, reason: str | None = None) -> HoldResult:
        """Stops a robot, or all that match a pattern, until release. Raises unless every robot and broker has confirmed.

        A reason makes it a lock-out: it refuses take, and a release must name the robot or
        repeat the pattern. Raises unless the broker confirms the lock-out.
        """
        if reason == "":
            raise CallboardError("bad_message", "a lock-out needs a reason")
        result = require_confirmed(await self.command(robot, "hold", reason=reason))
        return result if reason is None else require_locked_out(result)

    async def take(self, robot: str) -> HoldResult:
        """Holds one robot, but lets the current connection drive it. It becomes a plain hold when that connection ends."""
        return require_confirmed(await self.command(robot, "take"))

    async def release(self, robot: str) -> HoldResult:
        """Ends the holds of a robot, or of all that match a pattern. It starts no motion.

        For a name, the result lists those holds in "released". For a pattern, each of its
        "robots" does, and "ended" lists the standing holds that have ended.
        """
        return require_confirmed(await self.command(robot, "release"))

    async def reset(self, robot: str) -> HoldResult:
        """Returns a simulated robot, or all that match a pattern, to the start, and begins a new trial.

        Raises unless every robot and broker has confirmed.
        """
        return require_confirmed(await self.command(robot, "reset"))

    @checked_reading
    async def publish(
        self,
        robot: str,
        reading: Mapping[str, Any],
        *,
        interface: str = "custom",
        index: int | None = None,
        time: float | None = None,
        world: str | None = None,
        confirm: bool = True,
    ) -> None:
        """Sends a reading, and returns once the broker has tested it.

        It is resent after a reconnect or move, and tested once. If the call is cancelled,
        it may still be published. With confirm=False it is sent at most once: the call
        waits only for a connection that is not congested, and a rejection arrives as a
        Failure event.

        interface is custom, laser, sonar, position or power. time defaults to that of the
        robot's latest Player reading, else the broker's clock. NaN and inf are sent as
        null. -inf is an error. world places a new robot; it defaults to the only world, if
        there is just one.
        """
        self._open()
        result = await self._session.publisher.start(_fields(robot=robot, reading=reading, interface=interface, index=index, time=time, world=world), confirm)
        await result

    @checked_reading
    async def start_publish(
        self, robot: str, reading: Mapping[str, Any], *, interface: str = "custom", index: int | None = None, time: float | None = None, world: str | None = None
    ) -> asyncio.Future[None]:
        """Like publish, but returns a future once the reading is queued. It waits while 256 readings or 4 MiB are unanswered."""
        self._open()
        return await self._session.publisher.start(_fields(robot=robot, reading=reading, interface=interface, index=index, time=time, world=world), True)

    @checked
    async def request(
        self,
        queue: str,
        body: Any = None,
        *,
        ttl: float | None = None,
        key: str | None = None,
        accepted: Callable[[int], Any] | None = None,
        progress: Callable[[Any], Any] | None = None,
    ) -> Any:
        """Has a program that serves the queue do a task, and returns its answer.

        It lasts over lost connections, roams and brokers that are killed. An error's
        code says how the task has ended otherwise: failed (the server's own error),
        expired, cancelled, unavailable, overloaded. If the call is cancelled, so is
        the task.

        ttl is how many seconds it may wait and take (10 if left out). key is its
        lasting name, unique for this client: the same key again, also of a later
        program with the same client id, is the same task. accepted is called when it
        is stored, with how many are before it, progress with what the server tells of
        how it comes on. The blocking client calls both in the caller's thread, where they
        may call the client.
        """
        self._open()
        return await self._session.tasks.ask({"op": "request", "queue": queue, "body": body, **_fields(key=key)}, ttl, accepted, progress)

    @checked
    def serve(self, queue: str, handler: Handler, *, at_once: int = 1) -> Server:
        """Does the tasks of a queue, up to at_once at a time (at most 1,000), until stop.

        What the handler, a coroutine function, returns is the answer; what it raises
        is told as the reason why there is none. It is cancelled when the task's time
        is over, when the task is cancelled, and with the client.
        """
        self._refuse_fork()
        self._refuse_ended()
        server = self._session.servers.serve(queue, handler, at_once)
        server._before_wait = self._expect_running
        return server

    async def list(self, what: str) -> Any:
        """Returns what the broker knows of "robots", "brokers" or "subscriptions"."""
        items, _ = await self.list_partial(what)
        return items

    async def list_partial(self, what: str) -> tuple[Any, tuple[str, ...]]:
        """Like list, and also returns the brokers whose part is missing because they did not answer in time."""
        self._open()
        items, unlisted = await self._session.request({"op": "list", "what": what})
        return items, unlisted

    async def move(self, url: str) -> None:
        """Hands over to another broker, and returns when that has taken the client. Another move replaces it (overtaken)."""
        self._open()
        if not self._roamer:
            raise closed()
        await self._roamer.move(url)


def _fields(**given: Any) -> dict[str, Any]:
    return {name.rstrip("_"): v for name, v in given.items() if v is not None}
