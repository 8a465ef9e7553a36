"""A controller that drives r0, and publishes values of r0 and of a door."""

from callboard.blocking import Client

with Client() as client:
    client.subscribe("own", "custom.step > 0")
    heard = 0
    for step in client.steps():
        heard += len(step.notifications)
        client.publish("r0", {"heard": heard, "slow": step.number >= 10, "step": step.number})
        client.publish("door", {"open": step.number >= 15}, confirm=False)
        step.velocity("r0", 0.5, 0, 0)
