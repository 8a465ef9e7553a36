"""The driver of clients/conformance for the blocking client. It has only the actions of TestListening."""

import contextlib
import json
import sys

from driver import emit, show_and_count

from callboard.blocking import Client


def take(client: Client, count: int, way: str) -> None:
    events = iter(lambda: client.next(30), None) if way == "poll" else client
    with contextlib.suppress(ZeroDivisionError):
        for event in events:
            count -= show_and_count(event)
            if count == 0 and way == "throw":
                raise ZeroDivisionError
            if count == 0:
                break


def main() -> None:
    given = json.loads(sys.stdin.readline())
    options = {name: value for name, value in given.items() if name not in ("brokers", "listen", "backoff")}
    actions = {"take": take, "list": Client.list, "state": Client.state}
    with Client(*given["brokers"], **options) as client:
        for line in sys.stdin:
            call = json.loads(line)
            emit({"result": call["tag"], "value": actions[call["do"]](client, **call["args"])})


main()
