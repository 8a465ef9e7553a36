"""Checked by TestTypes. mypy also reports a wrong call that it accepts, because its comment is then unused."""

from callboard.blocking import Client

with Client(token="secret", timeout=1) as client:
    client.subscribe("raw", "true", messages=True, timeout=1)
    locked_out: bool = client.hold("r0", reason="wheel off")["locked_out"]
    client.hold("r0")["lockedout"]  # type: ignore[typeddict-item]
    client.subscribe("near", "true", robots="r0")  # type: ignore[arg-type]
    client.command("r0", "stop", tll=1)  # type: ignore[call-arg]
Client(tokn="secret")  # type: ignore[call-arg]
