"""Tests where connections go: through a proxy, and never after a redirect."""

import asyncio
import os
import unittest
from unittest.mock import patch

from websockets.asyncio.server import ServerConnection, serve
from websockets.http11 import Request, Response

from callboard import CallboardError
from callboard.connection import _is_local, dial


async def connect(url: str) -> None:
    connection = await dial(url, token="", context=None, timeout=20, compression=False, is_cbor=False)
    connection.close()
    await connection.gone()


class Proxy(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.requests: list[bytes] = []
        proxy = await self.enterAsyncContext(await asyncio.start_server(self.refuse, "127.0.0.1", 0))
        url = f"http://127.0.0.1:{proxy.sockets[0].getsockname()[1]}"
        self.enterContext(patch.dict(os.environ, {"http_proxy": url}, clear=True))

    async def refuse(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.requests.append((await reader.readuntil(b"\r\n\r\n")).splitlines()[0])
        writer.write(b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    async def test_loopback_is_direct(self) -> None:
        async with serve(lambda socket: socket.wait_closed(), "127.0.0.1", 0, subprotocols=["callboard.v1"]) as broker:
            for host in "127.0.0.1", "localhost":
                await connect(f"ws://{host}:{broker.sockets[0].getsockname()[1]}/ws")
        self.assertEqual(self.requests, [])

    async def test_other_hosts_use_the_proxy(self) -> None:
        with self.assertRaisesRegex(CallboardError, "proxy"):
            await connect("ws://broker.invalid:8800/ws")
        self.assertEqual(self.requests, [b"CONNECT broker.invalid:8800 HTTP/1.1"])

    def test_local_hosts(self) -> None:
        for host in "LOCALHOST", "localhost.", "b1.localhost", "127.8.9.1", "[::1]", "[::ffff:127.0.0.1]", "0.0.0.0", "[::]":
            self.assertTrue(_is_local(f"wss://{host}:8800/ws"), host)
        for host in "lab", "notlocalhost", "localhost.example", "127.0.0.1.example", "192.0.2.1", "[2001:db8::1]":
            self.assertFalse(_is_local(f"wss://{host}:8800/ws"), host)


class Redirect(unittest.IsolatedAsyncioTestCase):
    async def test_is_not_followed(self) -> None:
        paths: list[str] = []

        def redirect(socket: ServerConnection, request: Request) -> Response | None:
            paths.append(request.path)
            if request.path == "/other":
                return None
            response = socket.respond(307, "")
            response.headers["Location"] = location
            return response

        def listen() -> serve:
            return serve(lambda socket: socket.wait_closed(), "127.0.0.1", 0, subprotocols=["callboard.v1"], process_request=redirect)

        async with listen() as first, listen() as second:
            for location in "/other", f"ws://127.0.0.1:{second.sockets[0].getsockname()[1]}/other":  # noqa: B007 (the servers read it)
                with self.assertRaisesRegex(CallboardError, "HTTP 307"):
                    await connect(f"ws://127.0.0.1:{first.sockets[0].getsockname()[1]}/ws")
        self.assertEqual(paths, ["/ws", "/ws"])


if __name__ == "__main__":
    unittest.main()
