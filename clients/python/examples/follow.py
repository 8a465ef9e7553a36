"""Makes a robot follow another one, whichever brokers read them.

It continues at another broker when its own is lost.

    python3 follow.py r0 r1 ws://127.0.0.1:8800/ws ws://127.0.0.1:8900/ws
"""

import asyncio
import math
import sys
import time

import callboard

DISTANCE = 1.0  # m, to stay behind the leader
POSE = {"x": "position.x", "y": "position.y", "yaw": "position.yaw"}


async def report_brokers(client: callboard.Client) -> None:
    async for event in client:
        if isinstance(event, callboard.Attached):
            print(f"attached to {event.broker}", flush=True)


async def follow(client: callboard.Client, leader: str, follower: str) -> None:
    printed_at = 0.0
    # A watch of the follower would end when a lost connection interrupts its velocity.
    async for match in client.watch("position.time >= 0", robot=leader, select=POSE, min_interval=0.1, keep="latest"):
        there = match.values()
        here = await client.read(follower, POSE)
        dx, dy = there["x"] - here["x"], there["y"] - here["y"]
        ahead = math.hypot(dx, dy)
        turn = math.remainder(math.atan2(dy, dx) - here["yaw"], math.tau)
        speed = max(0, min(0.6, ahead - DISTANCE)) * math.cos(min(abs(turn), math.pi / 2))
        try:
            await client.velocity(follower, forward=speed, turn=max(-1, min(1, 2 * turn)))
        except callboard.CallboardError as error:
            print(error, file=sys.stderr)  # the next one may get through
        if time.monotonic() - printed_at > 1:
            printed_at = time.monotonic()
            print(f"{leader} is {ahead:.1f} m ahead", flush=True)


async def main(leader: str, follower: str, *brokers: str) -> None:
    async with callboard.Client(*brokers) as client:
        await asyncio.gather(report_brokers(client), follow(client, leader, follower))


asyncio.run(main(*sys.argv[1:]))
