"""Lets a run end during the cleanup after an uncaught timeout."""

from callboard.blocking import Client

with Client() as client:
    try:
        client.wait_until("position.x > 99", robot="r0", timeout=0.2)
    finally:
        client.sleep(60, robot="r0")
