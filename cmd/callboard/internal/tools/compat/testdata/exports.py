"""Print the exports, members and parameters of the library in the given directory."""

import importlib
import inspect
import sys


def describe(name: str, value: object) -> None:
    """Print one line for each property of value that a program can depend on."""
    print(name)
    if inspect.isclass(value):
        for base in value.__mro__:
            if base.__module__.startswith("callboard"):
                for member in [*vars(base), *inspect.get_annotations(base)]:
                    special = member.strip("_") in {"init", "enter", "aenter", "iter", "aiter"}
                    if not member.startswith("_") or (special and member.endswith("__")):
                        describe(f"{name}.{member}", getattr(value, member, None))
    elif inspect.isfunction(value) or inspect.ismethod(value):
        parameters = [p for p in inspect.signature(value).parameters.values() if p.name != "self"]
        named = [p for p in parameters if p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD)]
        required = ", ".join(p.name for p in named if p.default is p.empty)
        print(f"{name}({required})" + (" async" if inspect.iscoroutinefunction(value) else ""))
        for position, p in enumerate(named):
            if p.default is not p.empty:
                print(f"{name} {p.name}=" + ("" if p.kind == p.KEYWORD_ONLY else f" at {position}"))


sys.path.insert(0, sys.argv[1])
package = importlib.import_module("callboard")
for export in package.__all__:
    describe(export, getattr(package, export))
for export, item in vars(importlib.import_module("callboard.blocking")).items():
    if not export.startswith("_") and inspect.isclass(item) and item.__module__ == "callboard.blocking":
        describe(f"blocking.{export}", item)
