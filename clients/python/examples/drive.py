"""Serves orders to drive a robot ahead, and reports their progress.

    python3 drive.py ws://127.0.0.1:8800/ws r0
    callboard request r0/drive '{"metres": 1.5}' --progress
"""

import asyncio
import math
import sys

import callboard

PLACE = {"x": "position.x", "y": "position.y"}


async def main(broker: str, robot: str) -> None:
    async with callboard.Client(broker) as client:

        async def drive(task: callboard.Task) -> dict[str, float]:
            start = await client.read(robot, PLACE)
            driven = 0.0
            try:
                await client.velocity(robot, forward=0.4)
                async for match in client.watch("position.time >= 0", robot=robot, select=PLACE, keep="latest"):
                    here = match.values()
                    driven = math.hypot(here["x"] - start["x"], here["y"] - start["y"])
                    task.progress({"driven": driven})
                    if driven >= task.body["metres"]:
                        break
            finally:  # also if the order is cancelled
                await client.stop(robot)
            return {"driven": driven}

        server = client.serve(f"{robot}/drive", drive)
        print(f"serves {robot}/drive", flush=True)
        await server.wait()


asyncio.run(main(*sys.argv[1:]))
