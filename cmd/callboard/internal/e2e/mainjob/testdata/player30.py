"""A program with the layouts of Player 3.0.2. It fails on any other layout."""
import os
import socket
import struct
import zlib

SERVER, LOCALIZE, MAP, PLANNER = 1, 25, 42, 44
DATA, REQUEST, ACK, SYNCH, NACK = 1, 3, 4, 5, 6
connection = socket.create_connection(("127.0.0.1", int(os.environ["CALLBOARD_PLAYER_PORT"])), 30)
stream = connection.makefile("rb")
readings: dict[int, bytes] = {}


def ask(interface: int, subtype: int, body: bytes = b"", until: int = ACK) -> bytes:
    connection.sendall(struct.pack(">6IdII", 0, 0, interface, 0, REQUEST, subtype, 0, 0, len(body)) + body)
    while True:
        source, kind, size = struct.unpack(">8xI4xI16xI", stream.read(40))
        body = stream.read(size)
        assert kind != NACK, (interface, subtype)
        if kind == DATA:
            readings[source] = body
        if kind == until:
            return body


assert stream.read(32).startswith(b"Player v.3.0.2")
ask(SERVER, 5, struct.pack(">I", 2))  # pull mode
for device in LOCALIZE, MAP, PLANNER:
    ask(SERVER, 3, struct.pack(">7I", 0, 0, device, 0, 1, 0, 0))
while LOCALIZE not in readings:
    ask(SERVER, 4, until=SYNCH)
assert struct.unpack(">20x2d24x8xd", readings[LOCALIZE]) == (1, 2, 1e6)  # x, y, weight
tile = ask(MAP, 2, struct.pack(">6I", 0, 0, 3, 2, 0, 0))
assert len(zlib.decompress(tile[24:])) == 6
assert ask(PLANNER, 1) == bytes(8)
ask(LOCALIZE, 1, struct.pack(">6d", 1, 2, 0, 0.1, 0.1, 0.1))
with open("succeeded", "w"):
    pass
