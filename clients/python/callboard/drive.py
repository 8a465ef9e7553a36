"""Sends the commands of live steps. A velocity is bounded, and extended while the loop advances."""

import asyncio
import contextlib
import logging
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass, field
from typing import Any

from .commands import is_overtaken, is_superseded
from .errors import CallboardError, unavailable
from .halts import cancelled_by, cancels, ends_motions, is_halt, share_robot
from .hold import has_pattern, refused_by_hold, require_confirmed
from .messages import Message

BOUND = 0.5  # s that a velocity outlasts the step that sent or extended it
EXTEND_BELOW = 0.45  # s left
EVENT_DELAY = 1.0  # s within which the broker reports an interruption
LONGEST = 3600  # s, of a duration that a broker accepts
# A velocity or extension delays the robot's next command by at most STREAM_INTERVAL. Of those
# that are then still unanswered, there are at most MAX_LANE_OVERLAP for a robot.
STREAM_INTERVAL = 0.08  # s
MAX_LANE_OVERLAP = 12
STOP_TTL = 1.0  # s
TOO_SLOW = f"the loop did not renew it within {BOUND} s"
TAKES_NO_PATTERN = "a live loop renews the velocity of each robot, so it takes no pattern; name each robot"
RENEWED_LATE = "it was renewed too late, because the loop sends more commands than the connection carries"

Send = Callable[[Message], Awaitable[Any]]

_log = logging.getLogger("callboard")


@dataclass(slots=True)
class _Velocity:
    device: Message  # the fields of a command that name it
    until: float  # the broker's deadline, if all extensions succeed
    has_duration: bool  # the controller gave one
    why: str = ""  # it is no longer extended


@dataclass(slots=True)
class _Job:
    command: Message
    velocity: _Velocity | None = None  # that the command starts or extends
    until: float = 0  # with velocity: gives the command's last argument


@dataclass(slots=True)
class _Lane:
    """Paces one robot's commands, so that a slow robot cannot fill the client's queue."""

    robot: str
    jobs: deque[_Job] = field(default_factory=deque)  # that wait
    latest: _Job | None = None  # to be queued
    last_sent: _Job | None = None
    awaited: _Job | None = None  # the next job waits for its answer
    unanswered: set[asyncio.Task[None]] = field(default_factory=set)
    running: _Velocity | None = None
    goal: bool = False  # one may be running
    confirmed_until: float = 0  # the latest deadline that the broker has confirmed since the robot started; 0: none

    def track(self, request: Coroutine[None, None, None]) -> None:
        """Starts a request, which is unanswered until it returns."""
        task = asyncio.create_task(request)
        self.unanswered.add(task)
        task.add_done_callback(self.unanswered.discard)

    def repeats_zero(self, halt: _Job) -> bool:
        """Reports whether a halt only renews the velocity of 0 that was sent last."""
        last = self.last_sent
        if not last or not last.velocity or not halt.velocity:
            return False
        return is_halt(last.command) and last.velocity.device == halt.velocity.device

    def take(self, matches: Callable[[Message], bool]) -> list[_Job]:
        """Removes the waiting jobs that match, and returns them."""
        taken = [job for job in self.jobs if matches(job.command)]
        self.jobs = deque(job for job in self.jobs if not matches(job.command))
        return taken


class Drive:
    def __init__(self, send: Send, may_overlap: Callable[[Message], bool], is_backlogged: Callable[[], bool], warn: Callable[[str, str], None]) -> None:
        self.refusal: CallboardError | None = None  # the first
        self._send = send
        self._lanes: dict[str, _Lane] = {}
        self._may_overlap = may_overlap
        self._is_backlogged = is_backlogged
        self._warn = warn
        self._limited_by: dict[str, list[str]] = {}
        self._interrupted: dict[str, str] = {}

    def turn(self, batch: list[Message], silent: dict[str, str]) -> None:
        """Starts a step's commands, and extends the velocities that they leave running."""
        now = time.monotonic()
        for lane in self._lanes.values():
            if (v := lane.running) and now >= v.until:
                self._expire(lane, v)
        for command in batch:
            self._start(command, now)
        for command in batch:  # only now, because a step's velocity replaces its earlier one
            self._advance(self._lanes[command["robot"]])
        for lane in self._lanes.values():
            if (v := lane.running) and not lane.awaited and v.until < now + EXTEND_BELOW:
                v.why = v.why or silent.get(lane.robot, "")
                if not v.why:
                    v.until = now + BOUND
                    lane.latest = _Job({**v.device, "name": "extend", "args": []}, v, v.until)
                    self._send_job(lane, lane.latest)

    def note_interrupted(self, robot: str, reason: str) -> None:
        """Takes the broker's event. The answers to the loop's own commands report their interruptions sooner."""
        lane = self._lanes.get(robot)
        is_of_loop = lane and (lane.running or (lane.confirmed_until > 0 and time.monotonic() < lane.confirmed_until + EVENT_DELAY))
        if not is_of_loop:
            self._interrupted[robot] = reason

    def report(self) -> tuple[dict[str, list[str]], dict[str, str]]:
        """Returns the reductions and interruptions since the last call."""
        result = self._limited_by, self._interrupted
        self._limited_by, self._interrupted = {}, {}
        return result

    async def halt(self) -> None:
        """Stops the robots that the loop drives, and waits for all answers."""
        now = time.monotonic()
        for lane in self._lanes.values():
            if lane.goal or (lane.running and now < lane.running.until):
                self._start({"robot": lane.robot, "name": "stop", "ttl": STOP_TTL}, now)
        while unanswered := [task for lane in self._lanes.values() for task in lane.unanswered]:
            await asyncio.wait(unanswered)

    def _expire(self, lane: _Lane, v: _Velocity) -> None:
        """Gives up a velocity that was not extended in time."""
        lane.running = None
        if v.has_duration:
            lane.track(self._ask_for_outcome(lane, v))
        else:
            self._interrupt(lane, v.why or TOO_SLOW)

    async def _ask_for_outcome(self, lane: _Lane, v: _Velocity) -> None:
        """Only the broker knows whether the duration had passed first, because that counts the robot's time."""
        with contextlib.suppress(CallboardError):
            if _is_finished(await self._send({**v.device, "name": "extend", "args": [0]})):
                return
        self._interrupt(lane, v.why or TOO_SLOW)

    def _start(self, command: Message, now: float) -> None:
        """Adds a command to its lane, or sends it if it must not wait."""
        robot, name, args = command["robot"], command["name"], command.get("args", [])
        lane = self._lanes.setdefault(robot, _Lane(robot))
        job = _Job(command)
        if name == "velocity" and has_pattern(command):
            self._failed(lane, job, CallboardError("bad_message", TAKES_NO_PATTERN))
            return
        if name == "velocity" and (duration := _duration(args)):
            speeds = [*args, 0, 0][:3]
            device = {k: v for k, v in command.items() if k not in ("name", "args")}
            v = _Velocity(device, now + BOUND, duration < math.inf)
            job = _Job({**command, "args": speeds, "untimed": True, "streamed": True}, v, v.until)
            if v.has_duration:
                job.command["ends_after"] = duration
            if not lane.running:
                lane.confirmed_until = 0
            lane.running = v if any(speeds) else None
            if lane.jobs and (last := lane.jobs[-1].velocity) and last.device == device:
                lane.jobs.pop()  # it would be replaced at once
        elif name in ("stop", "goto", "goal"):
            lane.running, lane.goal = None, lane.goal or name != "stop"
        elif name == "reset":
            self._forget_velocities(command)
        lane.latest = job
        if ends_motions(command):
            self._cancel_motions(command)
        is_urgent = is_halt(command) and not lane.repeats_zero(job)
        if is_urgent or has_pattern(command):
            self._flush(command)
            self._send_job(lane, job)
        else:
            lane.jobs.append(job)

    def _forget_velocities(self, reset: Message) -> None:
        """Stops extending the velocities that a reset ends."""
        for lane in self._lanes_of(reset):
            if share_robot(reset, {"robot": lane.robot, "name": "extend"}):
                lane.running = None

    def _lanes_of(self, command: Message) -> list[_Lane]:
        """Returns the lanes that a command may concern."""
        return list(self._lanes.values()) if has_pattern(command) else [self._lanes[command["robot"]]]

    def _cancel_motions(self, halt: Message) -> None:
        """Removes the waiting jobs that would undo a halt. A velocity that the loop has replaced is no loss."""
        for lane in self._lanes_of(halt):
            for job in lane.take(lambda waiting: cancels(halt, waiting)):
                if not job.velocity or job.velocity is lane.running:
                    self._failed(lane, job, cancelled_by(halt))

    def _flush(self, command: Message) -> None:
        """Sends the waiting jobs of a command's robots, so that it follows them."""
        for lane in self._lanes_of(command):
            for job in lane.take(lambda waiting: share_robot(command, waiting)):
                self._send_job(lane, job)

    def _advance(self, lane: _Lane) -> None:
        """Sends a lane's next job, unless it must wait for an answer."""
        if not lane.awaited and lane.jobs:
            self._send_job(lane, lane.jobs.popleft())

    def _send_job(self, lane: _Lane, job: _Job) -> None:
        """Passes a job to the client's queue. Tasks start in the order of their creation."""
        lane.last_sent = job
        lane.awaited = job
        lane.track(self._attempt(lane, job))
        if job.velocity:
            asyncio.get_running_loop().call_later(STREAM_INTERVAL, self._limit_wait, lane, job)

    def _limit_wait(self, lane: _Lane, job: _Job) -> None:
        """Lets a lane continue without the answer to a velocity or extension, because that is slow."""
        if lane.awaited is not job:
            return
        if len(lane.unanswered) <= MAX_LANE_OVERLAP and self._may_overlap(job.command):
            lane.awaited = None
            self._advance(lane)
        else:
            asyncio.get_running_loop().call_later(STREAM_INTERVAL, self._limit_wait, lane, job)

    async def _attempt(self, lane: _Lane, job: _Job) -> None:
        try:
            await self._do(lane, job)
        except CallboardError as error:
            self._failed(lane, job, error)
        if lane.awaited is job:
            lane.awaited = None
            self._advance(lane)

    async def _do(self, lane: _Lane, job: _Job) -> None:
        command = job.command
        if job.velocity:
            if (left := job.until - time.monotonic()) <= 0:
                raise unavailable("the velocity expired behind earlier commands")
            command = {**command, "args": [*command["args"], left]}
        result = await self._send(command)
        if has_pattern(command):
            require_confirmed(result)
        if command["name"] in ("velocity", "stop") and "index" not in command and lane.latest is job:
            lane.goal = False
        if isinstance(result, dict) and result.get("limited_by"):
            self._limited_by[lane.robot] = result["limited_by"]
        if _is_finished(result) and lane.running is job.velocity:
            lane.running = None
        if job.velocity and lane.running:
            self._confirm(lane, job)

    def _confirm(self, lane: _Lane, job: _Job) -> None:
        """Reports a velocity that the queue has delayed beyond the end of the one before.

        Without a backlog, only the reply may be late. The broker itself refuses a late extension.
        """
        is_late = 0 < lane.confirmed_until < time.monotonic()
        if is_late and job.command["name"] == "velocity" and self._is_backlogged():
            self._interrupt(lane, RENEWED_LATE)
        lane.confirmed_until = max(lane.confirmed_until, job.until)

    def _failed(self, lane: _Lane, job: _Job, error: CallboardError) -> None:
        v, name = job.velocity, job.command["name"]
        if v and lane.latest is not job and is_superseded(error):  # the later command has its own answer
            return
        is_repeated = lane.latest is not None and lane.latest is not job and lane.latest.command["name"] == name
        if has_pattern(job.command) and is_repeated and is_overtaken(error):  # likewise
            return
        if v and name == "extend":
            v.why = f"the broker did not extend it: {error.message}"
            if error.code == "conflict" and lane.running is v:
                lane.running = None
                self._interrupt(lane, v.why)
            return
        if refused_by_hold(error) or error.code == "cancelled":
            if lane.running is v:
                lane.running = None
            self._interrupt(lane, error.message)
            return
        if v and error.code in ("unavailable", "overloaded", "lost"):
            v.why = error.message
            self._interrupt(lane, v.why)
            return
        awaited_reset = error.code == "unavailable" and " is being reset;" in error.message and name != "reset"
        if awaited_reset or (is_overtaken(error) and not has_pattern(job.command)):
            self._interrupt(lane, error.message)
            return
        refusal = CallboardError(error.code, f'command "{name}" for robot "{lane.robot}": {error.message}')
        _log.warning("callboard: %s", refusal)  # the loop may have been left
        self.refusal = self.refusal or refusal

    def _interrupt(self, lane: _Lane, why: str) -> None:
        self._interrupted[lane.robot] = why
        self._warn(lane.robot, why)


def _is_finished(result: object) -> bool:
    """Reports whether the result of an extend says that the velocity's duration has passed."""
    return isinstance(result, dict) and bool(result.get("finished"))


def _duration(args: list[Any]) -> float:
    """Returns how long a velocity should last, or 0 if the broker has to judge its arguments."""
    if 1 <= len(args) <= 3:
        return math.inf
    if len(args) == 4 and isinstance(args[3], int | float) and 0 < args[3] <= LONGEST:
        return float(args[3])
    return 0
