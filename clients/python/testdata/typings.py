"""Checked by TestTypes. mypy also reports a wrong call that it accepts, because its comment is then unused."""

from typing import Any, assert_type

import callboard
from callboard.blocking import Client

with Client(token="secret", timeout=1) as client:
    client.subscribe("raw", "true", messages=True, timeout=1)
    locked_out: bool = client.hold("r0", reason="wheel off")["locked_out"]
    client.hold("r0")["lockedout"]  # type: ignore[typeddict-item]
    client.subscribe("near", "true", robots="r0")  # type: ignore[arg-type]
    client.command("r0", "stop", tll=1)  # type: ignore[call-arg]
    client.subscribe("near", "true", trigger="raising")  # type: ignore[arg-type]
    client.watch("true", keep="lastest")  # type: ignore[arg-type]
    client.command("r0", "velocty", 0.5)  # type: ignore[arg-type]
    assert_type(client.read("r0", {"x": "position.x"}), dict[str, Any])
    match = client.wait_until("true", robot="r0", timeout=1, trigger="rising")
    if match.laser:
        assert_type(match.laser["front"], float | None)
        match.laser["frnt"]  # type: ignore[typeddict-item]
    for step in client.steps():
        step.command("r0", "stp")  # type: ignore[arg-type]
Client(tokn="secret")  # type: ignore[call-arg]


async def misspell(client: callboard.Client) -> None:
    await client.wait_until("true", trigger="raising")  # type: ignore[arg-type]
    await client.command("r0", "velocty", 0.5)  # type: ignore[arg-type]
    await client.velocity("r0", 0.3)  # type: ignore[call-arg]
