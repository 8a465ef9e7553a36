"""Drives each robot ahead, and turns it away from walls and other robots.

callboard demo and callboard run start this program, and set CALLBOARD_URL for it.
"""

import os
import random

from callboard.blocking import Client

SPEED = float(os.environ.get("SPEED", "0.4"))  # m/s; run --vary SPEED=... sets it
WALL_AHEAD = "corridor(laser, 0.64) < 0.6"
ROBOT_AHEAD = "nearest.distance < 0.8 && abs(nearest.bearing) < deg(90)"


def main() -> None:
    random.seed(os.environ.get("CALLBOARD_SEED"))
    turns: dict[str, float] = {}  # rad/s; a robot keeps turning until its path is clear
    with Client() as client:
        client.subscribe("scan", "laser.count > 0", select={"clear": f"!({WALL_AHEAD} || {ROBOT_AHEAD})"})
        for step in client.steps():
            for n in step.notifications:
                if n.values("scan")["clear"]:
                    turns.pop(n.robot, None)
                    step.velocity(n.robot, SPEED, 0, 0)
                else:
                    turn = turns.setdefault(n.robot, random.choice([-1.0, 1.0]))
                    step.velocity(n.robot, 0, 0, turn)


if __name__ == "__main__":
    main()
