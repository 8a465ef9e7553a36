"""The avoid example, but it receives whole scans."""

from callboard.blocking import Client

with Client() as client:
    client.subscribe("scan", "laser.count > 0")
    turns: dict[str, float] = {}  # a robot keeps its direction of turn until the path is clear
    for step in client.steps():
        for n in step.notifications:
            scan = n.reading
            assert scan is not None
            if scan["front"] > 0.8:
                turns.pop(n.robot, None)
                step.velocity(n.robot, 0.5, 0, 0)
            else:
                turn = turns.setdefault(n.robot, 1 if scan["left"] > scan["right"] else -1)
                step.velocity(n.robot, 0, 0, turn)
