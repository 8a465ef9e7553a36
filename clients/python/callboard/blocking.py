"""The client for scripts without asyncio.

It runs in a thread of its own::

    from callboard.blocking import Client

    with Client() as client:
        client.velocity("r0", forward=0.3)
        client.wait_until("laser.front < 0.5", robot="r0", timeout=30)
        client.stop("r0")
        print(client.read("r0", "position.x"))
"""

import asyncio
import builtins
import contextlib
import os
import queue as queues
import sys
import threading
from collections.abc import Generator, Iterator, Mapping
from concurrent.futures import Future, wait
from time import monotonic
from typing import Any, Callable, Coroutine, Self, TypeVar, Unpack, overload

from . import client as asynchronous
from . import serve as asynchronous_serve
from .commands import RESET_TTL
from .errors import CallboardError, closed, forked, unavailable
from .events import BlindCause, Event, Notification, State, Subscribed
from .hold import HoldResult
from .interrupt import silence_interrupt
from .keywords import ClientOptions, CommandOptions, PublishOptions, StartPublishOptions, SubscribeOptions, UpdateOptions, VelocityOptions, WaitOptions
from .lockstep import Step
from .names import CommandName
from .options import check_timeout, checked
from .tasks import call_handler
from .waits import Watch

T = TypeVar("T")


class Client:
    """callboard.Client, whose calls wait. It takes the same arguments, and is attached when it is made.

    timeout is how many seconds a call may wait for its answer, unless the call has its
    own. After that it raises CallboardError (unavailable). The default is no limit.
    It does not apply to wait_until, watch and sleep, which count the robot's time.

    Ctrl-C within ``with`` ends the program without a traceback, except under ``python -X dev``.
    """

    def __init__(self, *brokers: str, timeout: float | None = None, **config: Unpack[ClientOptions]) -> None:
        check_timeout(timeout)
        self._timeout = timeout
        self._pid = os.getpid()
        self._undelivered: list[Event] = []  # taken for a call that Ctrl-C interrupted
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="callboard", daemon=True)
        self._thread.start()
        try:
            self._client = self._ask(self._make(brokers, config), timeout)
        except BaseException as error:
            silence_interrupt(error)
            self._stop()
            raise

    async def _make(self, brokers: tuple[str, ...], config: Mapping[str, Any]) -> asynchronous.Client:
        return await asynchronous.Client(*brokers, **config).__aenter__()

    def _refusal(self) -> Exception | None:
        """Returns why the event loop would never answer the current thread."""
        if self._pid != os.getpid():
            return forked()
        if self._loop.is_closed():
            return closed()
        if threading.current_thread() is self._thread:
            return RuntimeError("callboard: a callback in the client's own thread, such as choose, cannot call the client")
        return None

    def _submit(self, what: Coroutine[Any, Any, T], timeout: float | None) -> Future[T]:
        try:
            check_timeout(timeout)
            if refusal := self._refusal():
                raise refusal
        except Exception:
            what.close()
            raise
        return asyncio.run_coroutine_threadsafe(what, self._loop)

    def _do(self, what: Coroutine[Any, Any, T], timeout: float | None = None, outlasts_timeout: bool = False) -> T:
        future = self._submit(what, timeout)
        withdraw = True
        try:
            if timeout is not None and not wait([future], float(timeout)).done:
                withdraw = not outlasts_timeout
                raise _timed_out(timeout)
            return future.result()
        finally:
            if withdraw:
                future.cancel()

    def _ask(self, what: Coroutine[Any, Any, T], timeout: float | None, outlasts_timeout: bool = False) -> T:
        """Like _do, with the client's timeout as the default."""
        return self._do(what, self._timeout if timeout is None else timeout, outlasts_timeout)

    def _reset_timeout(self, ttl: float | None) -> float | None:
        """Returns the default timeout of a reset, which names the unconfirmed robots only after its ttl."""
        if self._timeout is None:
            return None
        return self._timeout + (ttl if isinstance(ttl, int | float) and ttl > 0 else RESET_TTL)

    def _stop(self) -> None:
        self._do(_settle())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: Any) -> None:
        if self._undelivered:
            kind = GeneratorExit  # so that the event does not count as handled
        if not self._loop.is_closed() and self._pid == os.getpid():
            self._do(self._client.__aexit__(kind, error, trace))
            self._stop()

    def close(self) -> None:
        """Closes the client: its velocities stop, what was handled is acknowledged, and the subscriptions of a random id end."""
        self.__exit__(GeneratorExit, None, None)

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Event:
        try:
            event = self._take(None)
        except StopAsyncIteration:
            raise StopIteration from None
        if event is None:
            raise StopIteration
        return event

    def next(self, timeout: float) -> Event | None:
        """Returns the next event, None if there is none within so many seconds. 0 polls."""
        try:
            return self._take(timeout)
        except StopAsyncIteration:
            raise closed() from None

    def _take(self, timeout: float | None) -> Event | None:
        taken = self._undelivered
        self._undelivered = []

        async def take() -> None:
            if taken:
                return
            await self._client._steps.leave()
            task = asyncio.current_task()
            assert task
            # Unlike wait_for, a timer cannot fire before an event that is waiting has been taken.
            timer = None if timeout is None else self._loop.call_later(timeout, task.cancel)
            try:
                taken.append(await self._client._next_program_event())
            except asyncio.CancelledError:
                pass
            finally:
                if timer:
                    timer.cancel()

        try:
            self._do(take())
            return taken[0] if taken else None
        except BaseException:
            self._undelivered = taken
            raise

    def steps(self) -> Iterator[Step]:
        """Yields the steps of `callboard run`, of a replay or of live robots: ``for step in client.steps()``.

        Each iteration sends the commands queued on the last step, and yields the next one's
        notifications. Leaving a live loop stops the robots. callboard.Client.steps has the details.
        """

        async def advance() -> Step | None:
            return await anext(self._client.steps(), None)

        try:
            while step := self._do(advance()):
                yield step
        finally:
            # The garbage collector can close a generator in any thread, and during shutdown.
            if not (sys.is_finalizing() or self._refusal()):
                self._do(self._client._steps.leave())

    @property
    def id(self) -> str:
        """The client id in use, "" if it is anonymous."""
        return self._client.id

    def state(self) -> State:
        """Returns what a later program needs to go on from here."""
        return self._client.state()

    def blind(self, id: str) -> builtins.list[BlindCause]:
        """Returns the robots for which a subscription lacks an input, as the broker last reported them."""
        return self._client.blind(id)

    def velocity(self, robot: str, *, timeout: float | None = None, **options: Unpack[VelocityOptions]) -> Any:
        """Drives a robot, in m/s and rad/s. A positive turn is to the left.

        The velocity lasts until another replaces it, for duration seconds of the robot's
        time, or until the client closes or hangs for 3 s. With detach it outlasts the
        client. If rules reduced it, the result is {"limited_by": [names]}.
        For a pattern, it raises unless every robot has confirmed.
        """
        return self._ask(self._client.velocity(robot, **options), timeout)

    def stop(self, robot: str, *, timeout: float | None = None) -> None:
        """Stops a robot, or all that match a pattern. Raises unless every robot has confirmed."""
        self._ask(self._client.stop(robot), timeout, outlasts_timeout=True)

    @overload
    def read(self, robot: str, expression: str, *, timeout: float | None = None) -> Any: ...
    @overload
    def read(self, robot: str, expression: Mapping[str, str], *, timeout: float | None = None) -> dict[str, Any]: ...
    def read(self, robot: str, expression: str | Mapping[str, str], *, timeout: float | None = None) -> Any:
        """Returns the present value of an expression, such as "laser.front".

        A map of names to expressions gives a map of values, all from one step. It never
        returns an outdated value: it raises CallboardError (blind), with the cause.
        """
        return self._ask(self._client.read(robot, expression), timeout)

    def wait_until(self, condition: str, **options: Unpack[WaitOptions]) -> Notification:
        """Returns the first match of a condition, at once if it already holds.

        It takes the options of subscribe, and robot for a single one. timeout is in seconds
        of the robot's time; the default is no limit. It raises CallboardError with the code:

        - blind, if an input is missing for a robot that the call names or the program
          drives. Other blind robots are logged, as are all with allow_blind.
        - interrupted, if the program's velocity for one of its robots has ended early.
        - lost, if a match may be missing.
        - timeout, or ended at the end of `callboard run`.
        """
        return self._do(self._client.wait_until(condition, **options))

    def watch(self, condition: str, **options: Unpack[WaitOptions]) -> Generator[Notification]:
        """Returns an iterator over the matches of a condition. Leaving the loop ends its subscription.

        It has the options and errors of wait_until, but ends without an error at its
        timeout, or at the end of `callboard run`. If the loop's body is slower than the
        matches, pass keep="latest" to skip old ones.
        """
        return self._matches(self._client.watch(condition, **options))

    def _matches(self, watch: Watch) -> Generator[Notification]:
        async def advance() -> Notification | None:
            return await anext(watch, None)

        try:
            while match := self._do(advance()):
                yield match
        finally:
            with contextlib.suppress(RuntimeError):  # the client has closed
                self._loop.call_soon_threadsafe(watch.close)

    def sleep(self, seconds: float, *, robot: str | None = None, robots: builtins.list[str] | None = None) -> None:
        """Waits for that much of a robot's time. With several robots, by default all, the first to reach it ends the wait.

        It raises CallboardError (interrupted) if the program's velocity for one of them
        ends early, and (ended) at the end of `callboard run`.
        """
        self._do(self._client.sleep(seconds, robot=robot, robots=robots))

    def subscribe(self, id: str, condition: str, *, timeout: float | None = None, **options: Unpack[SubscribeOptions]) -> Subscribed:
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
        return self._ask(self._client.subscribe(id, condition, **options), timeout)

    def update(self, id: str, *, timeout: float | None = None, **changes: Unpack[UpdateOptions]) -> Subscribed:
        """Changes a subscription. Nothing is missed, nothing comes twice; after an error all is as it was."""
        return self._ask(self._client.update(id, **changes), timeout)

    def unsubscribe(self, id: str, *, timeout: float | None = None) -> None:
        """Ends a subscription. What is still on its way may come until then."""
        self._ask(self._client.unsubscribe(id), timeout)

    def command(self, robot: str, name: CommandName, *args: Any, timeout: float | None = None, **options: Unpack[CommandOptions]) -> Any:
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
        if name == "reset" and timeout is None:
            timeout = self._reset_timeout(options.get("ttl"))
        return self._ask(self._client.command(robot, name, *args, **options), timeout, outlasts_timeout=name in ("stop", "hold"))

    def hold(self, robot: str, *, reason: str | None = None, timeout: float | None = None) -> HoldResult:
        """Stops a robot, or all that match a pattern, until release. Raises unless every robot and broker has confirmed.

        A reason makes it a lock-out: it refuses take, and a release must name the robot or
        repeat the pattern. Raises unless the broker confirms the lock-out.
        """
        return self._ask(self._client.hold(robot, reason=reason), timeout, outlasts_timeout=True)

    def take(self, robot: str, *, timeout: float | None = None) -> HoldResult:
        """Holds one robot, but lets the current connection drive it. It becomes a plain hold when that connection ends."""
        return self._ask(self._client.take(robot), timeout)

    def release(self, robot: str, *, timeout: float | None = None) -> HoldResult:
        """Ends the holds of a robot, or of all that match a pattern. It starts no motion.

        For a name, the result lists those holds in "released". For a pattern, each of its
        "robots" does, and "ended" lists the standing holds that have ended.
        """
        return self._ask(self._client.release(robot), timeout)

    def reset(self, robot: str, *, timeout: float | None = None) -> HoldResult:
        """Returns a simulated robot, or all that match a pattern, to the start, and begins a new trial.

        Raises unless every robot and broker has confirmed.
        """
        return self._ask(self._client.reset(robot), self._reset_timeout(None) if timeout is None else timeout)

    def publish(self, robot: str, reading: Mapping[str, Any], *, timeout: float | None = None, **options: Unpack[PublishOptions]) -> None:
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
        self._ask(self._client.publish(robot, reading, **options), timeout)

    def start_publish(self, robot: str, reading: Mapping[str, Any], *, timeout: float | None = None, **options: Unpack[StartPublishOptions]) -> Future[None]:
        """Like publish, but returns a future once the reading is queued. It waits while 256 readings or 4 MiB are unanswered."""
        result = self._ask(self._client.start_publish(robot, reading, **options), timeout)
        return asyncio.run_coroutine_threadsafe(asyncio.wait_for(result, None), self._loop)

    @checked
    def request(
        self,
        queue: str,
        body: Any = None,
        *,
        ttl: float | None = None,
        key: str | None = None,
        accepted: Callable[[int], Any] | None = None,
        progress: Callable[[Any], Any] | None = None,
        timeout: float | None = None,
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
        calls: queues.SimpleQueue[tuple[Callable[[Any], Any], Any] | None] = queues.SimpleQueue()

        def deferred(handler: Callable[[Any], Any] | None) -> Callable[[Any], None] | None:
            return None if handler is None else lambda value: calls.put((handler, value))

        timeout = self._timeout if timeout is None else timeout
        started = monotonic()
        asking = self._client.request(queue, body, ttl=ttl, key=key, accepted=deferred(accepted), progress=deferred(progress))
        future = self._submit(asking, timeout)
        try:
            future.add_done_callback(lambda _: calls.put(None))
            while True:
                left = None if timeout is None or future.done() else started + timeout - monotonic()
                if left is not None and left <= 0:
                    raise _timed_out(timeout)
                call = calls.get(timeout=left)
                if call is None:
                    return future.result()
                call_handler(*call)
        except queues.Empty:
            raise _timed_out(timeout) from None
        finally:
            future.cancel()

    @checked
    def serve(self, queue: str, handler: Callable[[Task], Any], *, at_once: int = 1) -> Server:
        """Does the tasks of a queue, each by a call of handler in a thread of its own, until stop."""
        local = threading.local()

        def handle(task: Task) -> Any:
            local.in_handler = True
            return handler(task)

        async def work(task: asynchronous_serve.Task) -> Any:
            one = Task(self, task)
            answer: asyncio.Future[Any] = _in_thread(lambda: handle(one))
            try:
                return await asyncio.shield(answer)
            except asyncio.CancelledError:
                one.cancelled.set()
                return await answer  # the thread goes on until it sees that

        async def begin() -> asynchronous_serve.Server:
            return self._client.serve(queue, work, at_once=at_once)

        server = Server(self, self._do(begin()))
        server._local = local
        return server

    def list(self, what: str, *, timeout: float | None = None) -> Any:
        """Returns what the broker knows of "robots", "brokers" or "subscriptions"."""
        return self._ask(self._client.list(what), timeout)

    def list_partial(self, what: str, *, timeout: float | None = None) -> tuple[Any, tuple[str, ...]]:
        """Like list, and also returns the brokers whose part is missing because they did not answer in time."""
        return self._ask(self._client.list_partial(what), timeout)

    def move(self, url: str, *, timeout: float | None = None) -> None:
        """Hands over to another broker, and returns when that has taken the client. Another move replaces it (overtaken)."""
        self._ask(self._client.move(url), timeout)


class Task:
    """A task that a server has in hand: callboard.Task, for a thread."""

    def __init__(self, client: Client, task: asynchronous_serve.Task) -> None:
        self.name, self.queue, self.origin, self.body, self.again = task.name, task.queue, task.origin, task.body, task.again
        self.cancelled = threading.Event()  # set when its answer is not wanted any more
        self._client, self._task = client, task

    def progress(self, progress: Any) -> None:
        """Tells who asked how it comes on."""

        async def tell() -> None:
            self._task.progress(progress)

        self._client._do(tell())


class Server:
    """A queue that the client serves."""

    def __init__(self, client: Client, server: asynchronous_serve.Server) -> None:
        self._client, self._server = client, server
        self._local = threading.local()  # has in_handler in the threads of this server's tasks

    @property
    def error(self) -> CallboardError | None:
        """Why it has ended, None while it goes on."""
        return self._server.error

    def stop(self) -> None:
        """Takes no further tasks, and returns when those in hand are done. Not to be called by the handler."""
        if hasattr(self._local, "in_handler"):
            raise RuntimeError(asynchronous_serve.STOP_IN_HANDLER)
        self._client._do(self._server.stop())

    def wait(self) -> None:
        """Waits until the broker refuses the queue, or the client ends: raises why."""
        self._client._do(self._server.wait())


def _timed_out(timeout: float | None) -> CallboardError:
    return unavailable(f"no answer within the timeout of {timeout} s; the call may still take effect")


def _for_future(error: BaseException) -> Exception:
    """Wraps StopIteration, which a future refuses, and errors such as SystemExit, which would end the event loop."""
    if isinstance(error, Exception) and not isinstance(error, StopIteration):
        return error
    wrapped = RuntimeError(f"the handler raised {error!r}")
    wrapped.__cause__ = error
    return wrapped


def _in_thread(function: Callable[[], T]) -> asyncio.Future[T]:
    """Calls a function in a thread that ends with the program."""
    loop = asyncio.get_running_loop()
    answer: asyncio.Future[T] = loop.create_future()

    def settle(set: Callable[[Any], None], what: Any) -> None:
        if not answer.done():
            set(what)

    def run() -> None:
        try:
            end = (answer.set_result, function())
        except BaseException as error:
            end = (answer.set_exception, _for_future(error))  # type: ignore[assignment]
        try:
            loop.call_soon_threadsafe(settle, *end)
        except RuntimeError:
            pass  # the client has ended meanwhile

    threading.Thread(target=run, name="callboard-task", daemon=True).start()
    return answer


async def _settle() -> None:
    """Waits until what goes on has ended, the last words of a connection for example."""
    others = asyncio.all_tasks() - {asyncio.current_task()}
    if others:
        _, late = await asyncio.wait(others, timeout=2)
        for task in late:
            task.cancel()
        await asyncio.gather(*late, return_exceptions=True)
