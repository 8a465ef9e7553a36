"""Copies the help texts of the asyncio client to the blocking one. Editors show only texts that are in the source."""

import ast
from pathlib import Path

PACKAGE = Path(__file__).resolve().parent.parent / "callboard"
OWN_TEXT = {"serve", "steps"}  # these differ in the blocking client

type Method = ast.FunctionDef | ast.AsyncFunctionDef


def public_methods(source: str) -> dict[str, Method]:
    """Returns the methods of Client. An implementation replaces its overloads."""
    client = next(node for node in ast.parse(source).body if isinstance(node, ast.ClassDef) and node.name == "Client")
    return {node.name: node for node in client.body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and not node.name.startswith("_")}


def help_lines(method: Method) -> slice:
    """Returns the lines of a method's help text, or the empty place for one."""
    first = method.body[0]
    return slice(first.lineno - 1, first.end_lineno if ast.get_docstring(method) else first.lineno - 1)


def blocking_with_help() -> str:
    """Returns the source that blocking.py should have."""
    original = (PACKAGE / "client.py").read_text("utf-8")
    originals = public_methods(original)
    blocking = (PACKAGE / "blocking.py").read_text("utf-8")
    lines = blocking.splitlines(keepends=True)
    for name, method in reversed(public_methods(blocking).items()):
        if name in originals and name not in OWN_TEXT:
            lines[help_lines(method)] = original.splitlines(keepends=True)[help_lines(originals[name])]
    return "".join(lines)


if __name__ == "__main__":
    (PACKAGE / "blocking.py").write_text(blocking_with_help(), "utf-8")
