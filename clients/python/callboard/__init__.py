"""The Python client library for Callboard.

Subscribe to conditions on robot sensor readings and receive each match once,
in order::

    import asyncio
    import callboard

    async def main():
        async with callboard.Client("ws://127.0.0.1:8800/ws") as client:
            await client.subscribe("near", "laser.min < 0.35", trigger="rising")
            async for event in client:
                if isinstance(event, callboard.Notification):
                    print(event.robot, event.time, event.reading["min"])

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
from .readings import GPS, IMU, Blobfinder, Bumper, Custom, Fiducial, Gripper, Laser, Localize, Nearest, Pose, Position, Power, Proximity, Sonar
from .roster import Broker, broker_url
from .serve import Server, Task

__all__ = [
    "Attached",
    "Blind",
    "BlindCause",
    "Blobfinder",
    "Broker",
    "Bumper",
    "CallboardError",
    "Client",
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
    "broker_url",
    "decode_bytes",
    "encode_bytes",
]
