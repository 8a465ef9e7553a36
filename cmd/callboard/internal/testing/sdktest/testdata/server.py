"""The WebSocket server of Foxglove's SDK, controlled by package sdktest.

Each line of stdin is a JSON request, and each line of stdout a JSON report. It ends with stdin.
"""

import base64
import json
import os
import socket
import sys
import threading

import foxglove
from foxglove.websocket import Capability, ChannelView, Client, ClientChannel, ConnectionGraph, ServerListener

SEND_BUFFER = 4096  # bytes


def report(**fields: object) -> None:
    os.write(sys.stdout.fileno(), json.dumps(fields).encode() + b"\n")


def limit_send_buffer(port: int) -> None:
    """Gives the server's connections the small send buffer of a slow link.

    On loopback it would hold megabytes, and the server's own queue would stay empty.
    Connections inherit it from the listening socket, which the SDK does not expose.
    """
    for name in os.listdir("/dev/fd"):
        try:
            candidate = socket.socket(fileno=int(name))
        except OSError:
            continue  # not a socket
        listens = candidate.family == socket.AF_INET and candidate.getsockname()[1] == port
        if listens:
            candidate.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, SEND_BUFFER)
        candidate.detach()
        if listens:
            return
    sys.exit("the server's listening socket was not found")


class Bridge(ServerListener):
    def __init__(self) -> None:
        self.channels: dict[str, foxglove.Channel] = {}
        self.client_topics: dict[tuple[int, int], str] = {}
        self.latched: dict[str, bytes] = {}
        self.exited: set[str] = set()
        self.lock = threading.Lock()
        self.server = foxglove.start_server(
            host="127.0.0.1",
            port=0,
            capabilities=[Capability.ClientPublish, Capability.ConnectionGraph],
            supported_encodings=["cdr"],
            server_listener=self,
        )

    def on_subscribe(self, client: Client, channel: ChannelView) -> None:
        threading.Thread(target=self.send_latched, args=[channel.topic]).start()

    def send_latched(self, topic: str) -> None:
        with self.lock:
            if self.latched.get(topic):
                self.channels[topic].log(self.latched[topic])

    def obey(self, op: str, topic: str, data: bytes) -> None:
        if op == "publish":
            self.channels[topic].log(data)
        elif op == "latch":
            self.latched[topic] = data
        elif op == "exit":
            self.exited.add(topic)
            self.publish_graph()
        else:
            self.exited.discard(topic)
            self.publish_graph()

    def on_client_advertise(self, client: Client, channel: ClientChannel) -> None:
        self.client_topics[client.id, channel.id] = channel.topic

    def on_message_data(self, client: Client, client_channel_id: int, data: bytes) -> None:
        report(topic=self.client_topics[client.id, client_channel_id], data=base64.b64encode(data).decode())

    def publish_graph(self) -> None:
        """While a client subscribes to the graph, it can deadlock on Python's GIL."""
        graph = ConnectionGraph()
        for topic in self.channels:
            if "cmd_vel" in topic:
                graph.set_subscribed_topic(topic, ["/robot"])
            else:
                graph.set_subscribed_topic(topic, ["/foxglove_bridge"])
                graph.set_published_topic(topic, [] if topic in self.exited else ["/robot"])
        self.server.publish_connection_graph(graph)

    def advertise(self, topic: str, type_name: str) -> None:
        schema = foxglove.Schema(name=type_name, encoding="ros2msg", data=b"")
        self.channels[topic] = foxglove.Channel(topic, message_encoding="cdr", schema=schema)


def main() -> None:
    bridge = Bridge()
    limit_send_buffer(bridge.server.port)
    for argument in sys.argv[1:]:
        bridge.advertise(*argument.split("="))
    bridge.publish_graph()
    report(port=bridge.server.port)
    for line in sys.stdin:
        request = json.loads(line)
        with bridge.lock:
            bridge.obey(request["op"], request["topic"], base64.b64decode(request.get("data", "")))
    bridge.server.stop()


main()
