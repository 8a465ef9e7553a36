"""Sends the commands of live steps. A velocity is bounded, and extended while the loop advances."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

from .commands import is_superseded
from .errors import CallboardError, unavailable
from .halts import is_halt
from .hold import has_pattern, refused_by_hold, require_confirmed
from .messages import Message

BOUND = 0.5  # s that a velocity outlasts the step that sent or extended it
EXTEND_BELOW = 0.45  # s left
LONGEST = 3600  # s, of a duration that a broker accepts
# A velocity or extension delays the robot's next command by at most STREAM_INTERVAL. Of those
# that are then still unanswered, there are at most MAX_LANE_OVERLAP for a robot.
STREAM_INTERVAL = 0.08  # s
MAX_LANE_OVERLAP = 12
STOP_TTL = 1.0  # s
WARN_EVERY = 10.0  # s, for each robot
TOO_SLOW = f"the loop did not renew it within {BOUND} s"
RENEWED_LATE = "it was renewed too late, because the loop sends more commands than the connection carries"

Send = Callable[[Message], Awaitable[Any]]

_log = logging.getLogger("callboard")


@dataclass(slots=True)
class _Velocity:
    device: Message  # the fields of a command that name it
    until: float  # the broker's deadline, if all extensions succeed
    end: float  # of the duration that the controller gave
    why: str = ""  # it is no longer extended


@dataclass(slots=True)
class _Job:
    command: Message
    velocity: _Velocity | None = None  # that the command starts or extends
    until: float = 0  # with velocity: gives the command's last argument


@dataclass(slots=True)
class _Lane:
    """One robot's commands, which are sent in order."""

    robot: str
    jobs: deque[_Job] = field(default_factory=deque)
    worker: asyncio.Task[None] | None = None
    latest: _Job | None = None  # to be queued
    overlap: set[asyncio.Task[None]] = field(default_factory=set)  # unanswered jobs that the worker no longer waits for
    running: _Velocity | None = None
    goal: bool = False  # one may be running
    warned: float = -math.inf
    confirmed_until: float = 0  # the latest deadline that the broker has confirmed since the robot started; 0: none


class Drive:
    def __init__(self, send: Send, may_overlap: Callable[[Message], bool], is_backlogged: Callable[[], bool]) -> None:
        self.refusal: CallboardError | None = None  # the first
        self._send = send
        self._lanes: dict[str, _Lane] = {}
        self._deferred: deque[tuple[Message, float]] = deque()  # a pattern waits for all lanes, and they wait for it
        self._pattern: _Lane | None = None  # of the latest pattern
        self._may_overlap = may_overlap
        self._is_backlogged = is_backlogged
        self._limited_by: dict[str, list[str]] = {}
        self._interrupted: dict[str, str] = {}

    def turn(self, batch: list[Message], silent: dict[str, str]) -> None:
        """Starts a step's commands, and extends the velocities that they leave running."""
        now = time.monotonic()
        for lane in self._lanes.values():
            if (v := lane.running) and now >= v.until:
                lane.running = None
                if v.until < v.end:
                    self._interrupt(lane, v.why or TOO_SLOW)
        self._deferred.extend((command, now) for command in batch)
        self._start_deferred()
        if self._deferred:  # they may end the velocities
            return
        for lane in self._lanes.values():
            if (v := lane.running) and not lane.worker and v.until < min(v.end, now + EXTEND_BELOW):
                v.why = v.why or silent.get(lane.robot, "")
                if not v.why:
                    v.until = min(v.end, now + BOUND)
                    self._queue(lane, _Job({**v.device, "name": "extend", "args": []}, v, v.until))

    def _start_deferred(self) -> None:
        """Starts commands up to the first that must wait."""
        while self._deferred and not (self._pattern and self._pattern.worker):
            command, issued = self._deferred[0]
            if has_pattern(command) and self._workers():
                return
            self._deferred.popleft()
            self._start(command, issued)
            if has_pattern(command):
                self._pattern = self._lanes[command["robot"]]

    def _workers(self) -> list[asyncio.Task[None]]:
        return [task for lane in self._lanes.values() for task in (lane.worker, *lane.overlap) if task and not task.done()]

    def report(self) -> tuple[dict[str, list[str]], dict[str, str]]:
        """Returns the reductions and interruptions since the last call."""
        result = self._limited_by, self._interrupted
        self._limited_by, self._interrupted = {}, {}
        return result

    async def halt(self) -> None:
        """Stops the robots that the loop drives, and waits for all answers."""
        while self._deferred and (workers := self._workers()):
            await asyncio.wait(workers)
        now = time.monotonic()
        for lane in self._lanes.values():
            if lane.goal or (lane.running and now < lane.running.until):
                self._start({"robot": lane.robot, "name": "stop", "ttl": STOP_TTL}, now)
        while workers := self._workers():
            await asyncio.wait(workers)

    def _start(self, command: Message, now: float) -> None:
        robot, name, args = command["robot"], command["name"], command.get("args", [])
        lane = self._lanes.setdefault(robot, _Lane(robot))
        job = _Job(command)
        if name == "velocity" and (duration := _duration(args)):
            speeds = [*args, 0, 0][:3]
            device = {k: v for k, v in command.items() if k not in ("name", "args")}
            v = _Velocity(device, now + min(duration, BOUND), now + duration)
            job = _Job({**command, "args": speeds, "streamed": True}, v, v.until)
            if duration == math.inf:
                job.command["untimed"] = True
            if not lane.running:
                lane.confirmed_until = 0
            lane.running = v if any(speeds) else None
            if lane.jobs and (last := lane.jobs[-1].velocity) and last.device == device:
                lane.jobs.pop()  # it would be replaced at once
        elif name in ("stop", "goto", "goal"):
            lane.running, lane.goal = None, lane.goal or name != "stop"
        self._queue(lane, job)

    def _queue(self, lane: _Lane, job: _Job) -> None:
        lane.latest = job
        lane.jobs.append(job)
        lane.worker = lane.worker or asyncio.create_task(self._work(lane))

    async def _work(self, lane: _Lane) -> None:
        while lane.jobs:
            job = lane.jobs.popleft()
            answer = asyncio.create_task(self._attempt(lane, job))
            if not await self._overlaps(lane, job, answer):
                await answer
        lane.worker = None
        self._start_deferred()

    async def _overlaps(self, lane: _Lane, job: _Job, answer: asyncio.Task[None]) -> bool:
        """Reports whether the lane continues without a job's answer, because that is slow."""
        if has_pattern(job.command):
            return False
        while True:
            await asyncio.wait([answer], timeout=STREAM_INTERVAL)
            if answer.done():
                return False
            if self._may_pass(lane, job):
                lane.overlap.add(answer)
                return True

    def _may_pass(self, lane: _Lane, job: _Job) -> bool:
        """Reports whether the lane's next job may go before this one's answer.

        A stop passes any job that may still be queued, and cancels it if it is a motion.
        """
        if self._is_backlogged() and any(is_halt(later.command) for later in lane.jobs):
            return True
        return job.velocity is not None and len(lane.overlap) < MAX_LANE_OVERLAP and self._may_overlap(job.command)

    async def _attempt(self, lane: _Lane, job: _Job) -> None:
        try:
            await self._do(lane, job)
        except CallboardError as error:
            self._failed(lane, job, error)
        lane.overlap -= {asyncio.current_task()}
        self._start_deferred()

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
        refusal = CallboardError(error.code, f'command "{name}" for robot "{lane.robot}": {error.message}')
        _log.warning("callboard: %s", refusal)  # the loop may have been left
        self.refusal = self.refusal or refusal

    def _interrupt(self, lane: _Lane, why: str) -> None:
        self._interrupted[lane.robot] = why
        if (now := time.monotonic()) - lane.warned >= WARN_EVERY:
            lane.warned = now
            _log.warning("callboard: the velocity of robot %r was interrupted: %s", lane.robot, why)


def _duration(args: list[Any]) -> float:
    """Returns how long a velocity should last, or 0 if the broker has to judge its arguments."""
    if 1 <= len(args) <= 3:
        return math.inf
    if len(args) == 4 and isinstance(args[3], int | float) and 0 < args[3] <= LONGEST:
        return float(args[3])
    return 0
