"""The types of the options that the blocking client passes on to callboard.Client."""

from collections.abc import Callable
from ssl import SSLContext
from typing import TypedDict

from .events import State
from .names import Keep, Trigger
from .roster import Broker


class ClientOptions(TypedDict, total=False):
    client: str | None
    anonymous: bool
    token: str | None
    resume: State | None
    choose: Callable[[str, list[Broker]], list[str] | None] | None
    ssl: SSLContext | None
    compression: bool
    cbor: bool
    connect_timeout: float
    backoff: tuple[float, float]
    ack_count: int
    ack_bytes: int
    ack_delay: float
    queue_count: int
    queue_bytes: int


class SubscribeOptions(TypedDict, total=False):
    robots: list[str] | None
    devices: list[str] | None
    trigger: Trigger | None
    min_interval: float | None
    for_: float | None
    select: dict[str, str] | None
    keep: Keep | None
    initial: bool | None
    messages: bool | None


class UpdateOptions(SubscribeOptions, total=False):
    condition: str | None


class WaitOptions(SubscribeOptions, total=False):
    robot: str | None
    timeout: float | None
    allow_blind: bool | None


class VelocityOptions(TypedDict, total=False):
    forward: float
    turn: float
    sideways: float
    duration: float | None
    detach: bool | None


class CommandOptions(TypedDict, total=False):
    interface: str | None
    index: int | None
    ttl: float | None
    key: str | None
    detach: bool | None
    untimed: bool | None
    reason: str | None
    label: str | None


class StartPublishOptions(TypedDict, total=False):
    interface: str
    index: int | None
    time: float | None
    world: str | None


class PublishOptions(StartPublishOptions, total=False):
    confirm: bool
