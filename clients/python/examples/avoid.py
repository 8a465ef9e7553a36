"""Steers every robot around obstacles, in a lockstep simulation or live.

    callboard run warehouse --duration 60 --controller 'python3 avoid.py'
    CALLBOARD_URL=ws://127.0.0.1:8800/ws python3 avoid.py
"""

from callboard.blocking import Client

with Client() as client:
    # Without select, n.reading has the whole scan, which takes longer to decode.
    client.subscribe("scan", "laser.count > 0", select={"front": "laser.front", "left": "laser.left", "right": "laser.right"})
    turns: dict[str, float] = {}  # a robot keeps its direction of turn until the path is clear
    for step in client.steps():
        for n in step.notifications:
            scan = n.values()
            if scan["front"] > 0.8:
                turns.pop(n.robot, None)
                step.velocity(n.robot, 0.5, 0, 0)
            else:
                turn = turns.setdefault(n.robot, 1 if scan["left"] > scan["right"] else -1)
                step.velocity(n.robot, 0, 0, turn)
