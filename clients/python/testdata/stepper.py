"""An asyncio controller with a tiny queue, which leaves its loop after every step and stalls in the first."""

import asyncio
import sys
import time

import callboard


async def main() -> None:
    async with callboard.Client(queue_count=2) as client:
        while step := await anext(client.steps(), None):
            print(step.number, step.time, len(step.notifications))
            for robot, rules in step.limited_by.items():
                print(robot, "is limited by", rules[0])
            step.velocity("r0", step.number, 0, -1)
            step.command("r1", "stop", interface="position2d", index=0)
            if step.number == 1:
                time.sleep(float(sys.argv[1]))  # noqa: ASYNC251 (the test stalls the event loop)


asyncio.run(main())
