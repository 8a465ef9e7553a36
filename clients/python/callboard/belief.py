"""The robots and states of a session's belief, at two stages.

Hello reports what was received, so that nothing arrives twice. The saved state has what
was handled, because the queue ends with the program.
"""

import json
from collections import defaultdict
from collections.abc import Container
from typing import Any

from .messages import Message

CORRECTIONS = "~corrections.1"
MAX_ROBOTS = 100_000
MAX_STATES = 250_000
MAX_BYTES = 32 << 20  # half of a hello

RECEIVED, HANDLED = 0, 1

# Values by robot, at each stage.
Table = tuple[dict[str, Any], dict[str, Any]]
# What one message changes. It refers to the tables themselves, so a queued message cannot
# affect a later session or subscription.
Revision = list[tuple[Table, str, Any]]


class Belief:
    def __init__(self, saved: Message) -> None:
        robots = saved.get("robots") or {}
        self._sources: Table = (dict(robots), dict(robots))
        self._states: defaultdict[str, Table] = defaultdict(lambda: ({}, {}))  # by subscription
        for state in saved.get("states") or []:
            for values in self._states[state["id"]]:
                values[state["robot"]] = _believed(state, state)

    def receive(self, m: Message, subscriptions: Container[str]) -> Revision:
        """Records a notify or robot message as received. Returns what to apply when it is handled."""
        robot, source = m.get("robot"), m.get("source")
        revision: Revision = []
        if not robot:
            return revision
        if source and source != CORRECTIONS and self._sources[RECEIVED].get(robot) != source:
            revision.append((self._sources, robot, source))
        if m["op"] == "notify":
            for match in m.get("subscriptions") or []:
                if match.get("state") is not None and match["id"] in subscriptions:
                    revision.append((self._states[match["id"]], robot, _believed(match, m)))
        apply(revision, RECEIVED)
        return revision

    def forget(self, id: str, last: bool) -> None:
        """Drops the states of an ended subscription, and the robots if it was the last."""
        self._states.pop(id, None)
        if last:
            self._sources = ({}, {})

    def fields(self, stage: int, cursors: Message, subscriptions: list[Message]) -> Message:
        """Returns the belief as JSON, with the states of the subscriptions to resume."""
        states = [dict(state) for spec in subscriptions for state in self._states[spec["id"]][stage].values()]
        fields = {"cursors": cursors, "robots": dict(self._sources[stage]), "states": states}
        return {name: value for name, value in fields.items() if value}


def apply(revision: Revision, stage: int) -> None:
    for table, robot, value in revision:
        table[stage][robot] = value


def within_limits(fields: Message) -> bool:
    """Reports whether a hello has room for a belief."""
    return len(fields.get("robots", ())) <= MAX_ROBOTS and len(fields.get("states", ())) <= MAX_STATES and len(json.dumps(fields)) <= MAX_BYTES


def _believed(match: Message, reading: Message) -> Message:
    state = {"id": match["id"], "robot": reading["robot"], "state": match["state"]}
    if match["state"]:
        state |= {name: kind(reading[name]) for name, kind in (("interface", str), ("index", int), ("time", float)) if reading.get(name)}
    return state
