"""A controller that prints its steps, and does what its notifications' values say."""

import sys

from callboard import CallboardError
from callboard.blocking import Client


def obey(client: Client) -> None:
    for step in client.steps():
        print("step", *(n.seq for n in step.notifications), "skipped", step.skipped, flush=True)
        if step.done:
            print("done", flush=True)
        for robot, rules in step.limited_by.items():
            print("limited", robot, rules[0], flush=True)
        for robot, why in step.interrupted.items():
            print("interrupted", robot, why, flush=True)
        for n in step.notifications:
            values = n.values("near")
            match values.get("do"):
                case "leave":
                    return
                case "hang":
                    sys.stdin.readline()
                case "time":
                    print("time", step.time, flush=True)
                case str(name):
                    step.command(n.robot, name, *values.get("args", []))


with Client() as client:
    client.subscribe("near", "true")
    client.subscribe("edge", "true", trigger="rising")
    try:
        obey(client)
        print("left <nil>", flush=True)
    except CallboardError as error:
        print("left", error, flush=True)
