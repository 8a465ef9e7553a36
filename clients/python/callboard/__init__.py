"""The Python client library for Callboard.

Drive robots, and wait for conditions on their sensor readings::

    import asyncio
    import callboard

    async def main():
        async with callboard.Client() as client:
            await client.velocity("r0", forward=0.3)
            await client.wait_until("laser.front < 0.5", robot="r0", timeout=30)
            await client.stop("r0")
            print(await client.read("r0", "position.x"))

    asyncio.run(main())

The library handles the handshake, acknowledgements and heartbeats. After a
lost connection it resumes the session, on another broker if necessary. Use
callboard.blocking in scripts without asyncio.
"""

from .binary import decode_bytes, encode_bytes
from .client import Client
from .errors import CallboardError
from .events import (
    Attached,
    Blind,
    BlindCause,
    Detached,
    Event,
    Failure,
    Fault,
    Gap,
    Goal,
    Interrupted,
    Match,
    Notification,
    Place,
    Resubscribed,
    Robot,
    State,
    Stayed,
    Subscribed,
)
from .hold import HoldResult
from .lockstep import Step
from .names import CommandName, Keep, Trigger
from .readings import GPS, IMU, Blobfinder, Bumper, Custom, Fiducial, Gripper, Laser, Localize, Nearest, Pose, Position, Power, Proximity, Sonar
from .roster import Broker, broker_url
from .serve import Server, Task
from .waits import Watch

__all__ = [
    "Attached",
    "Blind",
    "BlindCause",
    "Blobfinder",
    "Broker",
    "Bumper",
    "CallboardError",
    "Client",
    "CommandName",
    "Custom",
    "Detached",
    "Event",
    "Failure",
    "Fault",
    "Fiducial",
    "GPS",
    "Gap",
    "Goal",
    "Gripper",
    "HoldResult",
    "IMU",
    "Interrupted",
    "Keep",
    "Laser",
    "Localize",
    "Match",
    "Nearest",
    "Notification",
    "Place",
    "Pose",
    "Position",
    "Power",
    "Proximity",
    "Resubscribed",
    "Robot",
    "Server",
    "Sonar",
    "State",
    "Stayed",
    "Step",
    "Subscribed",
    "Task",
    "Trigger",
    "Watch",
    "broker_url",
    "decode_bytes",
    "encode_bytes",
]
