"""What goes on over connections: who this is, what is subscribed, how far each source is."""

import asyncio
import json
import secrets
import time
from typing import Any, Callable

from .acks import Acknowledger
from .belief import HANDLED, RECEIVED, Belief, apply, within_limits
from .commands import Commands
from .connection import Connection
from .errors import CallboardError, unavailable
from .events import PREVIOUS_SESSION, Attached, Blind, BlindCause, Event, Failure, Fault, Gap, Goal, Interrupted, Notification, Resubscribed, Robot, State, Stepped, Subscribed
from .eviction import group_of
from .identity import Identity
from .interrupt import ending_quietly
from .lateness import Lateness
from .latest import Latest
from .lease import Lease
from .logs import report
from .messages import Message, check_size, malformed, read
from .native import json_copy
from .polls import Polls
from .publish import Publisher
from .queue import Item, Queue
from .requests import REQUEST_PREFIX, Requests
from .robots import Robots
from .sequences import Sequence, Sequences
from .serve import Servers
from .sides import Terms
from .subscription import Change, Subscription
from .tasks import Tasks
from .unread import DEFAULT_WINDOW, Unread

MAX_FIRST = 64 << 10  # bytes that a hello may have of a client whose token is not known yet
LEAST_PROTOCOL = 2  # of a broker that this library can use
MAX_SOURCES = 1 << 16  # that a broker may name


class Session:
    def __init__(self, config: Any, queue: Queue) -> None:
        self.greeted = False  # hello was said over the connection
        self.attached = False  # and answered
        self.welcome: Message = {}  # the last one
        self.subscriptions: dict[str, Subscription] = {}
        self._config = config
        self._queue = queue
        self._unread = Unread(queue, config.ack_bytes)
        self.latest = Latest(queue, self._unread, config.ack_delay, self._release_overdue)
        self.lateness = Lateness()
        self.polls = Polls(self.send, queue)
        self._connection: Connection | None = None
        self._welcomed: Callable[[], None] = lambda: None
        self._robots = Robots(config.resume or State())
        self._belief = None if config.anonymous else Belief({})  # None: not reported
        self._sequences = Sequences()
        self._commands = Commands(self._send_call)
        self.lease = Lease(self.send, self._commands.date)
        self._requests = Requests(self._commands)
        self.tasks = Tasks(self.send, not config.anonymous, self._commands, config.cbor)
        self.servers = Servers(self.send, not config.anonymous, config.cbor)
        self.publisher = Publisher()
        self.terms = Terms()
        self._acks = Acknowledger(config, self._sequences, self.send)
        self._random = not config.anonymous and not config.client and not config.resume
        self._identity = Identity("py-" + secrets.token_hex(8) if self._random else config.client)
        if config.resume:
            self._restore(config.resume)

    def _restore(self, state: State) -> None:
        self._identity.client = state["client"]
        self._identity.session, self._identity.attachment = state["session"], state["attachment"]
        belief = state.get("belief")
        if state["session"]:
            self._belief = None if belief is None else Belief(belief)
        self._sequences.restore(state.get("num") or {}, (belief or {}).get("cursors") or {})
        if any((state.get("num") or {}).values()):  # the program takes notifications, so its backlog stays at the broker
            self._queue.keeps_backlog = True
        self.terms.restore(state.get("terms") or {})
        for spec in state.get("subscriptions") or []:
            s = self.subscriptions[spec["id"]] = Subscription(spec)
            s.confirmed = True

    @property
    def client(self) -> str:
        return self._identity.client

    @property
    def connection(self) -> Connection | None:
        return self._connection

    def state(self) -> State:
        """Returns what a later program needs to go on from here."""
        state: State = {
            "client": self.client,
            "session": self._identity.session,
            "attachment": self._identity.attachment,
            "num": self._sequences.numbers(),
            "subscriptions": self._confirmed(),
            "away": sorted(self._robots.handled.away),
            "seen": dict(self._robots.handled.seen),
            "terms": self.terms.all(),
        }
        if (belief := self._belief_at(HANDLED)) is not None:
            state["belief"] = belief
        return state

    def handled_numbers(self) -> dict[str, int]:
        """Returns the last number that the program has handled, by source."""
        return self._sequences.numbers()

    def _belief_at(self, stage: int) -> Message | None:
        return self._belief.fields(stage, self._sequences.cursors(stage), self._confirmed()) if self._belief else None

    def _confirmed(self) -> list[dict[str, Any]]:
        return [s.spec for s in self.subscriptions.values() if s.confirmed and not s.ending]

    @property
    def large(self) -> bool:
        """Whether hello may be too large for a client whose token is not known yet."""
        return len(json.dumps({**self.state(), "away": list(self._robots.come.away), "belief": self._belief_at(RECEIVED)})) > MAX_FIRST // 2

    def send(self, message: Message) -> None:
        if self._connection:
            self._connection.send(message)

    def _send_call(self, message: Message) -> None:
        self.lease.note_sent(message)
        self.send(message)

    def hello(self, connection: Connection, welcomed: Callable[[], None]) -> None:
        """Says hello; welcomed is called once the broker has taken this client."""
        self._connection, self._welcomed = connection, welcomed
        message: Message = {"op": "hello", "clock": True, **self._identity.hello(), **self.publisher.hello(), **self.lease.hello()}
        if self._identity.session:
            message |= {"session": self._identity.session, "num": self._sequences.hello(), "away": sorted(self._robots.come.away)}
        if self.client:
            message["seen"] = dict(self._robots.come.seen)
        if (belief := self._belief_at(RECEIVED)) is not None and within_limits(belief):
            message["belief"] = belief
        else:
            self._belief = None  # for the rest of the session, because the broker stops sending incarnations
        if self._config.token:
            message["token"] = self._config.token
        if confirmed := self._confirmed():
            message |= {"subscriptions": confirmed, "blind": True}
        if self.client and (words := [*self.tasks.words(), *self.servers.words()]):
            message["tasks"] = words
        if term := self.terms.of(connection.url):
            message["term"] = term
        connection.send(message)
        self.greeted = True
        for s in self.subscriptions.values():
            s.listed = s.confirmed and not s.ending
            if s.change and not s.ending:
                self._ask(s)
        self.servers.greeted()
        self.tasks.greeted()

    def listens(self, url: str) -> Message:
        """Returns the hello of a connection that only listens at a side of a pair of brokers."""
        message: Message = {"op": "hello", "standby": True}
        if self._config.token:
            message["token"] = self._config.token
        if term := self.terms.of(url):
            message["term"] = term
        return message

    def detach(self, connection: Connection) -> None:
        """The connection has ended."""
        if self._connection is not connection:
            return
        self._acks.stop()
        self.lease.pause()
        self._connection = None
        self.greeted = self.attached = False
        self._commands.detached()
        self._requests.detached()
        self.polls.detached()
        self.publisher.detached()
        self.tasks.detached()
        self.servers.detached()
        for s in self.subscriptions.values():
            s.listed = False
            if s.change:
                s.change.sent = False

    def end(self, error: CallboardError) -> None:
        """The client has ended: what waits is answered."""
        self._requests.end(error)
        self.polls.end(error)
        self.publisher.end(error)
        self.tasks.end(error)
        self.servers.end(error)
        for s in self.subscriptions.values():
            s.refused(error)

    def farewell(self) -> str:
        """Says the last words over a connection. Returns the reason to close it with."""
        if not self.attached:
            return ""
        if self._random:  # nobody comes back
            for id in self.subscriptions:
                self.send({"op": "unsubscribe", "id": id})
        self._acks.flush(True)
        return "goodbye" if self._random else ""

    async def settled(self, timeout: float) -> None:
        """Waits until no request waits for an answer."""
        await self._requests.settled(timeout)

    # What the program asks for.

    async def subscribe(self, spec: dict[str, Any]) -> Subscribed:
        id = spec["id"]
        if not isinstance(id, str) or not id or id.startswith(REQUEST_PREFIX):
            raise CallboardError("bad_message", f"subscription id {id!r}: expected a string that does not start with {REQUEST_PREFIX}")
        check_size(spec)
        while (s := self.subscriptions.get(id)) and s.change:
            await asyncio.wait([s.change.answer])
        if s and json_copy(s.spec) == json_copy(spec):  # such as a notebook's cell that runs again
            return s.last_answer or await self._change(s, "update", {"condition": spec["condition"]})
        if s:
            raise CallboardError("conflict", f'subscription "{id}" is in use with another condition or options; call update or unsubscribe', id=id)
        s = self.subscriptions[id] = Subscription(spec)
        return await self._change(s, "subscribe", {})

    async def change(self, id: str, kind: str, fields: dict[str, Any]) -> Subscribed:
        """Updates or unsubscribes, when it is its turn."""
        check_size(fields)
        while (s := self.subscriptions.get(id)) and s.change:
            await asyncio.wait([s.change.answer])
        if not s or not s.confirmed:
            raise CallboardError("not_found", f'no subscription "{id}"', id=id)
        return await self._change(s, kind, fields)

    async def _change(self, s: Subscription, kind: str, fields: dict[str, Any]) -> Subscribed:
        s.change = Change(kind, fields, asyncio.get_running_loop().create_future())
        s.change.answer.add_done_callback(_taken)
        if self.greeted and (kind != "unsubscribe" or s.listed or self.attached):
            self._ask(s)
        change = s.change
        try:
            return await asyncio.shield(change.answer)
        except asyncio.CancelledError:
            if s.change is change and kind == "subscribe":  # nobody waits for it: it is taken back
                s.change = Change("unsubscribe", {}, asyncio.get_running_loop().create_future())
                s.change.answer.add_done_callback(_taken)
                if change.sent:
                    self._ask(s)
                else:
                    self._forget(s)
            raise

    def _ask(self, s: Subscription) -> None:
        assert s.change
        s.change.sent = True
        self.send(s.message())

    def _forget(self, s: Subscription) -> None:
        self.subscriptions.pop(s.id, None)
        s.ended()
        if self._belief:
            self._belief.forget(s.id, not self.subscriptions)
        if not self.subscriptions:
            self._robots.forget()  # the broker tells of no robots any more

    def may_overlap(self, command: Message) -> bool:
        """Reports whether a loop may send further commands before the reply to a velocity or extension."""
        return command["name"] == "velocity" or not self._commands.is_backlogged()  # the queue replaces no others

    def is_backlogged(self) -> bool:
        return self._commands.is_backlogged()

    async def request(self, message: Message) -> Any:
        """Sends a command or list once attached, and returns its reply's result."""
        with self._queue.using_reserve(), ending_quietly():
            if message.get("key"):
                result = await self.tasks.ask(message, message.get("ttl"))
            else:
                check_size(message)
                result = await self._requests.ask(message)
        self.lease.warn_of_result(message, result)
        return result

    # What the broker says.

    def receive(self, data: str | bytes) -> None:
        connection = self._connection
        assert connection
        try:
            m, size = read(data, connection.subprotocol)
            if max(len(self._sequences), len(self._robots.come.seen)) > MAX_SOURCES:
                raise malformed(f"more than {MAX_SOURCES} sources")
            if not self.attached:
                if m["op"] == "welcome":
                    self._taken(m)
                elif m["op"] == "error":
                    raise self._identity.refused(CallboardError.of(m))
                elif m["op"] not in ("heartbeat", "active", "standby"):
                    raise malformed(f"{m['op']} before welcome")
                return
            if m["op"] == "notify":  # the common case
                self._notified(m, size)
                return
            takes: dict[str, Callable[[Message, int], None]] = {
                "subscribed": self._subscribed,
                "gap": self._gapped,
                "discarded": self._discarded,
                "robot": self._robot,
                "blind": self._blind,
                "goal": self._goal,
                "driving": lambda m, _: self.lease.note_driving(m),
                "interrupted": self._interrupted,
                "seen": self._seen,
                "reply": self._replied,
                "error": self._failed,
                "welcome": self._again,
                "accepted": self._accepted,
                "progress": lambda m, _: self.tasks.progressed(m),
                "task": lambda m, _: self.servers.task(m),
                "cancelled": lambda m, _: self.servers.cancelled(m),
                "heartbeat": self._heartbeat,
                "stepped": self._stepped,
            }
            if take := takes.get(m["op"]):  # what else a newer broker may say is nothing
                take(m, size)
        except CallboardError as error:
            if error.code == "taken_over":
                self.lease.end()
            connection.end(error)

    def _heartbeat(self, m: Message, size: int) -> None:
        self._commands.observe(m.get("clock"))
        self.terms.now(int(m.get("term") or 0))

    def _stepped(self, m: Message, size: int) -> None:
        if self._queue.lockstep:
            self._tell(Stepped(int(m["step"]), m["time"], bool(m.get("done")), m.get("errors") or [], m.get("limited") or []))

    def _again(self, m: Message, size: int) -> None:
        raise malformed("duplicate welcome")

    def _taken(self, m: Message) -> None:
        assert self._connection
        if (m.get("protocol") or 0) < LEAST_PROTOCOL:
            raise CallboardError("old_broker", f"broker {self._connection.url} is of an earlier release than this program; upgrade the broker")
        self.terms.welcome(self._connection.url, m)
        resumed = self._identity.session != "" and m["session"] == self._identity.session
        if not resumed:
            for source, given in self._sequences.clear():
                self._tell(Gap(source, given + 1, None, "the broker does not know the session any more"))
            self._robots.forget()
            self._belief = Belief({}) if self.client else None
        self._identity.welcomed(m["session"], int(m["attachment"]))
        self.welcome, self.attached = m, True
        self._unread.window = int(m.get("window") or DEFAULT_WINDOW)
        self.lateness.welcomed(self._unread.window)
        for s in list(self.subscriptions.values()):
            if s.ending and s.change and not s.change.sent:  # hello did not list it
                self._forget(s)
        self._tell(Attached(self._connection.url, m["broker"], m["session"], int(m["attachment"]), resumed))
        self.tasks.attached()
        self._commands.set_clock(m.get("clock"))
        self.lease.renew()
        self.polls.attached()
        self._commands.attached()
        self.publisher.attached(self._connection)
        if self.client:
            self._acks.flush(False)
        self._welcomed()

    def _tell(self, event: Event | Stepped) -> None:
        """Adds an event that has its place in a queue that is full, too."""
        self._queue.force(Item(event))

    def _push(self, item: Item) -> None:
        """Adds an event; without room for it the connection goes, and comes back later on."""
        if not self._queue.push(item):
            raise unavailable("the application is not reading its events; the session will resume later")

    def _keep(self, item: Item) -> None:
        """Queues an event that the broker will not repeat. A full queue accepts it too, but ends the connection."""
        try:
            self._push(item)
        except CallboardError:
            self._queue.force(item)
            raise

    def _subscribed(self, m: Message, size: int) -> None:
        for source in m.get("sources") or []:
            self._sequences.of(source)
        s = self.subscriptions.get(m["id"])
        if not s or s.ending:
            return  # of a subscription that has ended since
        fields = (m["id"], m.get("sources") or [], int(m.get("robots") or 0), m.get("warning"))
        s.last_answer = Subscribed(*fields)
        if s.change and not s.listed:
            if m.get("warning"):
                report(f"callboard: subscription {m['id']!r}: {m['warning']}")
            s.answered(s.last_answer)
            return
        s.listed = False  # it answers the hello, not an update that follows it
        self._push(Item(Resubscribed(*fields), size))

    def _blind(self, m: Message, size: int) -> None:
        """Reports a state for those subscriptions that had another."""
        causes = [BlindCause(c["cause"], c.get("of") or "", c.get("message") or "", c.get("robots") or []) for c in m.get("causes") or []]
        changed = [s for id in m.get("ids") or [] if (s := self.subscriptions.get(id)) and s.confirmed and not s.ending and s.blind != causes]
        if changed:
            self._push(Item(Blind([s.id for s in changed], causes), size))
        for s in changed:
            s.blind = causes

    def _goal(self, m: Message, size: int) -> None:
        self._push(Item(Goal(m["robot"], m["state"], m.get("paused_by") or [], m.get("reason") or ""), size))

    def _interrupted(self, m: Message, size: int) -> None:
        event = Interrupted(m["robot"], m.get("reason") or "")
        self.lease.warn_of_interruption(event.robot, event.reason)
        self._keep(Item(event, size))

    def _robot(self, m: Message, size: int) -> None:
        item = Item(Robot(m["robot"], m.get("source") or "", m["state"], m.get("since") or 0, m.get("device"), m.get("lost")), size)
        self._push(item)
        self._robots.queued(m)
        self._believe(m, item)

    def _believe(self, m: Message, item: Item) -> None:
        """Adds a message that the queue has accepted to the belief."""
        if self._belief:
            item.revision = self._belief.receive(m, self.subscriptions)

    def _seen(self, m: Message, size: int) -> None:
        self._robots.see(m)
        for source, incarnation in (m.get("incarnations") or {}).items():
            self._sequences.of(source).incarnation = int(incarnation)

    def _notified(self, m: Message, size: int) -> None:
        event = Notification.of(m)
        s = self._sequences.of(event.source)
        given = s.given
        fresh, event.skipped, fault = self._sequences.notify(event.source, event.seq, event.skipped)
        s.prompt = all((e := self.subscriptions.get(one.id)) is not None and e.spec.get("keep") == "latest" for one in event.subscriptions)
        item = Item(event, 2 * size, event.source, s, event.seq)
        if not s.prompt:
            item.arrived_at = time.monotonic()
        elif not self._queue.lockstep and (ids := group_of(event, self.subscriptions)):
            item.topic = (s, event.robot, event.interface, event.index, ids)
        if self._numbered(event.source, s, given, fresh, fault, item):
            self._believe(m, item)
            if item.topic:
                self.latest.queued(item)

    def _release_overdue(self, item: Item) -> None:
        assert item.sequence
        item.sequence.overdue = max(item.sequence.overdue, item.seq)
        self._ack_soon(item.source, item.sequence)

    def _gapped(self, m: Message, size: int) -> None:
        source, first = m["source"], int(m["from"])
        if m.get("to") is None:
            first = self._sequences.end(source, first, m.get("next"))
            self._keep(Item(Gap(source, first, None, m.get("why") or "", m.get("next") or None), size))
            return
        last = int(m["to"])
        s = self._sequences.of(source)
        given = s.given
        fresh, first, fault = self._sequences.gap(source, first, last)
        self._numbered(source, s, given, fresh, fault, Item(Gap(source, first, last, m.get("why") or ""), size, source, s, last))

    def _numbered(self, source: str, s: Sequence, given: int, fresh: bool, fault: str, item: Item) -> bool:
        """Returns whether the item was queued. If a listening program has no room for it, it comes again."""
        queued = fresh
        item.incarnation = s.incarnation
        try:
            if fault:
                self._push(Item(Fault(source, fault)))
            if fresh and (self._queue.listening or self._queue.keeps_backlog):
                self._push(item)
            elif fresh:
                item.first = given + 1
                item.group = group_of(item.event, self.subscriptions)
                queued = self._unread.add(item, s)
        except CallboardError:
            s.given = given
            raise
        if fresh and not item.topic:
            s.irreplaceable = item.seq
        self._ack_soon(source, s)
        return queued

    def handled(self, item: Item) -> None:
        """The program has handled an item of the queue."""
        if isinstance(item.event, Robot):
            self._robots.handle()
        if item.revision:
            apply(item.revision, HANDLED)
        if s := item.sequence:
            s.handled_incarnation = item.incarnation
            s.handled = max(s.handled, item.seq)
            s.bytes += item.size
            self._ack_soon(item.source, s)
        elif isinstance(item.event, Gap):
            self._sequences.ending.pop(item.event.source, None)
        if item.missed_state and self.attached and self._connection:  # the broker corrects states after a hello
            self._connection.end(unavailable("the application missed a change of state; reconnecting to get the current one"))

    def acknowledge(self) -> None:
        """Acknowledges all that is handled."""
        if self.attached and self.client:
            self._acks.flush(True)

    def _ack_soon(self, source: str, s: Sequence) -> None:
        if self._queue.lockstep:  # a run keeps nothing to resend
            return
        s.release_overdue()
        if self.attached and self.client:  # what was written to an anonymous client's socket counts as acknowledged
            self._acks.soon(source, s)

    def _accepted(self, m: Message, size: int) -> None:
        self._commands.answered(m)
        self.tasks.accepted(m)

    def _discarded(self, m: Message, size: int) -> None:
        if not self._random:  # it had no predecessor, only an unanswered hello
            self._tell(Gap(PREVIOUS_SESSION, 1, None, m.get("why") or ""))

    def _replied(self, m: Message, size: int) -> None:
        self._commands.answered(m)
        if m.get("key"):
            self.tasks.replied(m)
        elif not self._requests.replied(m) and not self.polls.replied(m) and not self.publisher.replied(m):
            s = self.subscriptions.get(m["id"])
            if s and s.ending:  # not_found is what was asked for, too
                self._forget(s)

    def _failed(self, m: Message, size: int) -> None:
        self._commands.answered(m)
        error = CallboardError.of(m)
        if self._requests.failed(error) or self.polls.failed(error) or self.publisher.failed(error) or self.tasks.failed(error) or self.servers.failed(error):
            return
        s = self.subscriptions.get(error.id or "")
        if error.id is None and error.code == "conflict" and m.get("attachment") is not None:
            raise self._identity.conflict(error)
        if s and s.listed:  # hello listed it, and that is refused: a change behind it has its own answer
            s.listed = s.confirmed = False
            if s.ending:
                return
            if not s.change:
                self._forget(s)
            self._keep(Item(Failure(error, True), size))
        elif s and s.ending:
            pass  # the reply comes
        elif s and s.change:
            s.refused(error)
            if not s.confirmed:
                self._forget(s)
        else:
            self._keep(Item(Failure(error), size))


def _taken(answer: asyncio.Future[Any]) -> None:
    """Somebody may have stopped waiting for it."""
    if not answer.cancelled():
        answer.exception()
