"""What a client delivers."""

from dataclasses import dataclass, field
from typing import Any, TypedDict, Union

from .errors import CallboardError
from .readings import Readings


class State(TypedDict, total=False):
    """What a later program needs to go on from here: JSON."""

    client: str
    session: str
    attachment: int
    num: dict[str, int]
    subscriptions: list[dict[str, Any]]
    away: list[str]
    seen: dict[str, int]  # how far the program was told of robots, by broker
    terms: dict[str, int]  # of pairs of brokers the newest in which each served the client, by their URLs
    belief: dict[str, Any]  # a session that resumes without it may get repeated states after faults


class Place(TypedDict):
    """A place in a condition, in characters from 1."""

    line: int
    column: int


@dataclass(slots=True)
class Match:
    """A subscription inside a notification."""

    id: str
    state: bool | None = None  # for trigger change
    values: dict[str, Any] | None = None  # for select; a number that is not finite is None
    blind: bool = False  # state is False only because an input is missing


@dataclass(slots=True)
class Notification(Readings):
    """A reading that matched. seq is the last one of its source that was given + 1 + skipped."""

    source: str
    seq: int
    skipped: int
    robot: str
    interface: str  # Player's name
    index: int
    time: float | None  # s, as Player gives it
    subscriptions: list[Match]
    reading: dict[str, Any] | None  # the object that conditions see, unless all subscriptions select
    messages: str | None = None  # if a subscription asks for them: the reading's Player messages, in Base64
    trial: int = 0  # counts the resets of the robot's world

    @classmethod
    def of(cls, m: dict[str, Any]) -> Notification:
        """Makes one of a broker's message."""
        matches = [Match(one["id"], one.get("state"), one.get("values"), bool(one.get("blind"))) for one in m.get("subscriptions") or []]
        device = (m.get("robot") or "", m.get("interface") or "", m.get("index") or 0)
        return cls(m["source"], int(m["seq"]), int(m.get("skipped") or 0), *device, m.get("time"), matches, m.get("reading"), m.get("messages"), int(m.get("trial") or 0))

    def values(self, id: str | None = None) -> dict[str, Any]:
        """Returns the values that a subscription has selected. The default is the first one that matched."""
        return next((m.values or {} for m in self.subscriptions if id is None or m.id == id), {})


PREVIOUS_SESSION = "~previous"  # the source of the Gap after a restart without resume


@dataclass(slots=True)
class Gap:
    """Notifications first to last of a source could not be kept. Without last its sequence has ended, and next follows."""

    source: str
    first: int
    last: int | None
    why: str
    next: str | None = None


@dataclass(slots=True)
class Robot:
    """A robot, or one device of it, came ("up") or went ("away"), or readings of it were lost ("overflow")."""

    robot: str
    source: str
    state: str
    since: float
    device: str | None = None
    lost: int | None = None


@dataclass(slots=True)
class BlindCause:
    """A missing input and the robots that lack it."""

    # no_device, no_reading, silent, stale, unseen, no_value, away, no_pose, other_robot, resetting or failed
    cause: str  # a newer broker may have more
    of: str  # the interface, device, field, other robot or error; "" if the cause needs none
    message: str  # for people, such as "no bumper"
    robots: list[str]


@dataclass(slots=True)
class Blind:
    """The robots for which some subscriptions lack an input have changed. causes is their whole new state; empty: they lack nothing."""

    ids: list[str]
    causes: list[BlindCause]


@dataclass(slots=True)
class Goal:
    """The connection's latest goal for a robot has changed."""

    robot: str
    state: str  # paused, resumed or cancelled; a newer broker may have more
    paused_by: list[str]  # names of rules
    reason: str  # why it was cancelled


@dataclass(slots=True)
class Interrupted:
    """A velocity of this client has ended, neither by its duration nor by a later command of this client. It is not sent again."""

    robot: str
    reason: str


@dataclass(slots=True)
class Failure:
    """An error that the broker reports later on. ended: the subscription is no more."""

    error: CallboardError
    ended: bool = False


@dataclass(slots=True)
class Fault:
    """A number that breaks the protocol. The client goes on with what comes."""

    source: str
    reason: str


@dataclass(slots=True)
class Subscribed:
    """A subscription is in force: at sources, those known so far; robots match now, as far as known."""

    id: str
    sources: list[str] = field(default_factory=list)
    robots: int = 0
    warning: str | None = None  # nobody has registered what it asks for


@dataclass(slots=True)
class Resubscribed(Subscribed):
    """A subscription is in force again after a resume."""


@dataclass(slots=True)
class Attached:
    """The client is attached to a broker now. resumed: its session goes on."""

    url: str
    broker: str
    session: str
    attachment: int
    resumed: bool


@dataclass(slots=True)
class Stayed:
    """An attempt to move has failed: the client goes on at the broker before."""

    url: str
    error: CallboardError


@dataclass(slots=True)
class Detached:
    """The connection was lost; the client tries again."""

    url: str
    error: CallboardError


@dataclass(slots=True)
class Stepped:
    """Marks the end of a step in the event queue. The lockstep loop consumes it."""

    number: int
    time: float
    done: bool
    errors: list[dict[str, Any]]
    limited: list[dict[str, Any]]


Event = Union[Notification, Gap, Robot, Blind, Goal, Interrupted, Failure, Fault, Resubscribed, Attached, Stayed, Detached]
