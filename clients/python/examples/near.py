"""Drives a robot ahead and stops it when something is near.

    python3 near.py ws://127.0.0.1:8800/ws r0
"""

import sys

import callboard
from callboard.blocking import Client

broker, robot = sys.argv[1:]
with Client(broker) as client:
    # The broker tests every scan; only the first one that matches comes here.
    client.subscribe("near", "laser.front < 0.8", robots=[robot], trigger="rising", select={"front": "laser.front"})
    event = None
    while not isinstance(event, callboard.Notification):
        # Each velocity lasts 1 s, so the robot stops if this program dies.
        client.command(robot, "velocity", 0.5, 0, 0, 1)
        event = client.next(timeout=0.3)
    client.command(robot, "stop", ttl=1)
    print(f"{event.robot} stopped, {event.values('near')['front']:.2f} m ahead")
