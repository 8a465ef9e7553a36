"""Drives a robot ahead and stops it when something is near.

    python3 near.py ws://127.0.0.1:8800/ws r0
"""

import sys

from callboard.blocking import Client

broker, robot = sys.argv[1:]
with Client(broker) as client:
    # The robot also stops if this program ends.
    client.velocity(robot, forward=0.5)
    # The broker tests every scan; only the first one that matches comes here.
    match = client.wait_until("laser.front < 0.8", robot=robot, select={"front": "laser.front"})
    client.stop(robot)
    print(f"{robot} stopped, {match.values()['front']:.2f} m ahead")
