"""Checks the README and licence of the package that is installed in the given folder."""

import re
import sys
from importlib.metadata import distributions
from pathlib import Path

checkout = Path(__file__).resolve().parents[3]
(package,) = distributions(path=[sys.argv[1]])

licences = [file.read_text() for file in package.files or [] if file.name == "LICENSE"]
assert licences == [(checkout / "LICENSE").read_text("utf-8")], "the package lacks the project's licence"

# The conformance tests run the manual's program against a broker.
program = re.search(r"(?s)```python\n.*?```", package.read_text("METADATA") or "")
assert program, "the package has no README with a program"
assert program[0] in (checkout / "docs/4-programs/python.md").read_text("utf-8"), "the program differs from the manual's"
print("done")
