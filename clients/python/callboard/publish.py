"""Sends readings in call order, and resends those that await replies."""

import asyncio
import math
import secrets
from collections.abc import Mapping
from dataclasses import dataclass
from numbers import Integral
from typing import Any, NamedTuple

from .connection import Connection
from .errors import CallboardError
from .messages import Message, check_size
from .native import native

PREFIX = "~p"
NOTICE_ID = PREFIX + "0"  # of a publish without a reading, whose refusal ends the device's last event
INTERFACES = ("custom", "laser", "sonar", "position", "power")
MAX_PENDING = 256  # readings that are kept for resending
MAX_PENDING_BYTES = 4 << 20
COMPLETE_MARK = "~all"  # ends the list of last readings
MAX_LAST_IDS = 256  # devices whose last readings a hello names
MAX_UNWRITTEN = 256 << 10  # bytes in the outbox, above which unconfirmed readings wait


class _Publication(NamedTuple):
    message: Message
    size: int
    result: asyncio.Future[None]


@dataclass
class _Device:
    notice: Message
    sent: int = 0  # the number of the latest call whose reading was sent
    rejected: int = 0
    sent_id: str | None = None  # of the reading that was sent last
    is_overtaken: bool = False  # an earlier reading was resent without that one


class Publisher:
    def __init__(self) -> None:
        self._name = secrets.token_hex(16)
        self._counter = 0
        self._connection: Connection | None = None
        self._pending: dict[str, _Publication] = {}  # in the order sent
        self._bytes = 0
        self._last_ids: dict[str, str] = {}  # by device
        self._devices: dict[str, _Device] = {}
        self._calls = 0
        self._turn = asyncio.Lock()  # first in, first out
        self._changed = asyncio.Event()
        self._ended: CallboardError | None = None

    async def start(self, fields: Message, confirm: bool) -> asyncio.Future[None]:
        """Waits until there is room for a reading. Returns its future result."""
        self._calls += 1
        call = self._calls
        try:
            return await self._enqueue(fields, confirm, call)
        except BaseException:  # also a cancellation
            self._outdate(fields, call)
            raise

    def reject(self, fields: Message) -> None:
        """Ends the last event of an unsent reading's device, or of all devices if it names none."""
        self._calls += 1
        self._outdate(fields, self._calls)

    def _outdate(self, fields: Message, call: int) -> None:
        meant = _device_key(fields)
        for key, device in self._devices.items():
            if meant in ("", key):
                was_outdated = device.rejected > device.sent
                device.rejected = max(device.rejected, call)
                self._last_ids.pop(key, None)
                if not was_outdated:
                    self._report_if_outdated(device)

    def _report_if_outdated(self, device: _Device) -> None:
        if self._connection and device.rejected > device.sent:
            self._connection.send(device.notice)

    async def _enqueue(self, fields: Message, confirm: bool, call: int) -> asyncio.Future[None]:
        key = _device_key(fields)
        self._last_ids.pop(key, None)  # even if this reading is never sent
        if not key:  # its refusal ends all events
            self._last_ids.clear()
        message = {"op": "publish", **_plain(native(fields))}
        if confirm:
            self._counter += 1
            message |= {"id": f"{PREFIX}{self._counter}", "publisher": self._name}
            if len(self._last_ids) < MAX_LAST_IDS:
                self._last_ids[key] = message["id"]
        p = _Publication(message, check_size(message), asyncio.get_running_loop().create_future())
        address = {name: message[name] for name in ("robot", "interface", "index") if name in message}
        device = _Device({"op": "publish", "id": NOTICE_ID, **address})
        if key:
            device = self._devices.setdefault(key, device)
        async with self._turn:
            while not self._ended and not self._fits(p):
                self._changed.clear()
                await self._changed.wait()
            if self._ended:
                raise self._ended
            if self._connection:
                self._connection.send(message)
            device.sent = call
            device.sent_id = message.get("id")
            device.is_overtaken = False
            self._report_if_outdated(device)
            if confirm:
                self._pending[message["id"]] = p
                self._bytes += p.size
            else:
                p.result.set_result(None)
        return p.result

    def _fits(self, p: _Publication) -> bool:
        if "id" in p.message:
            return len(self._pending) < MAX_PENDING and self._bytes + p.size <= MAX_PENDING_BYTES
        return self._connection is not None and self._connection.unwritten < MAX_UNWRITTEN

    def hello(self) -> Message:
        """Returns the fields of a hello that name each device's last reading."""
        if not self._last_ids and not self._devices:
            return {}
        return {"published": [*self._last_ids.values(), COMPLETE_MARK], "publisher": self._name}

    def attached(self, connection: Connection) -> None:
        self._connection = connection
        connection.written = self._changed.set
        for p in self._pending.values():
            connection.send(p.message)
        resent = {_device_key(p.message) for p in self._pending.values()}
        for key, device in self._devices.items():
            if key in resent and device.sent_id not in self._pending:  # its latest reading is not among those resent
                device.is_overtaken = True
            if device.is_overtaken:
                connection.send(device.notice)
            else:
                self._report_if_outdated(device)
        self._changed.set()

    def detached(self) -> None:
        self._connection = None

    def end(self, error: CallboardError) -> None:
        self._ended = error
        for id in list(self._pending):
            self._finish(id, error)
        self._changed.set()

    def replied(self, m: Message) -> bool:
        """Handles a reply. Reports whether it answers a reading."""
        return self._finish(m["id"], None if m["ok"] else CallboardError.of(m.get("error") or {}, m["id"]))

    def failed(self, error: CallboardError) -> bool:
        """Handles an error. Reports whether it answers a reading."""
        if error.id == NOTICE_ID:
            return True
        if error.code == "bad_message":  # it may have been meant for any device
            self._last_ids = {key: "?" + id.lstrip("?") for key, id in self._last_ids.items()}
        return self._finish(error.id or "", error)

    def _finish(self, id: str, error: CallboardError | None) -> bool:
        p = self._pending.pop(id, None)
        if p is None:
            return False
        self._bytes -= p.size
        self._changed.set()
        if not p.result.done():  # the caller may have cancelled it
            if error:
                p.result.set_exception(error)
            else:
                p.result.set_result(None)
        return True


def _device_key(fields: Message) -> str:
    """Returns "" if the unchecked fields name no device."""
    robot = fields.get("robot")
    interface = fields.get("interface", "custom")
    index = fields.get("index")
    has_robot = isinstance(robot, str) and robot != ""
    has_index = index is None or (isinstance(index, Integral) and 0 <= int(index) <= 65535)
    return f"{robot}\t{interface}\t{index or 0}" if has_robot and has_index and interface in INTERFACES else ""


def _plain(value: Any) -> Any:
    """Returns a copy that is valid JSON, because the caller may reuse its buffers."""
    if isinstance(value, float) and not math.isfinite(value):
        if value < 0:  # null would turn a range that is too close into max_range
            raise CallboardError("bad_message", "negative infinity cannot be published")
        return None
    if isinstance(value, Mapping):
        return {name: _plain(one) for name, one in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(one) for one in value]
    return value
