"""Drives r0 to a wall, turns, prints where it is, and then reports each robot that comes near an obstacle.

    CALLBOARD_URL=ws://127.0.0.1:8800/ws python3 wall.py
    callboard run cave --controller 'python3 wall.py'
"""

from callboard.blocking import Client

with Client() as client:
    client.velocity("r0", forward=0.3)
    client.wait_until("laser.front < 0.5", robot="r0", timeout=30)
    client.velocity("r0", turn=0.5)
    client.sleep(2, robot="r0")
    client.stop("r0")
    print(client.read("r0", "position.x"), flush=True)
    for match in client.watch("sonar.min < 0.4", trigger="rising", select={"near": "sonar.min"}):
        print(match.robot, match.values()["near"], flush=True)
