"""Checks the options of calls, so that a mistake is an error before anything is sent."""

import difflib
import functools
import inspect
import itertools
import math
import reprlib
import ssl
from annotationlib import Format
from collections.abc import Callable, Collection, Mapping
from numbers import Integral, Real
from typing import Any, cast

from .errors import CallboardError
from .native import native

Rule = Callable[[Any, str], str]  # returns what is wrong with a named value, or ""


def _suggestion(word: str, known: Collection[str]) -> str:
    """Names the nearest known word, or all of them if none is near."""
    if nearest := difflib.get_close_matches(word.lower(), known, n=1, cutoff=0.65):
        return f'did you mean "{nearest[0]}"?'
    return f"expected one of {', '.join(known)}"


def _rule(expected: str, accepts: Callable[[Any], bool]) -> Rule:
    return lambda v, name: "" if accepts(v) else f"{name} is {reprlib.repr(v)}; expected {expected}"


def _list_of(each: Rule) -> Rule:
    return lambda v, name: _list(v, name) or next(filter(None, (each(one, f"{name}[{i}]") for i, one in enumerate(v))), "")


def _choice(*known: str) -> Rule:
    """Returns a rule that also accepts "", the protocol's default."""
    return lambda v, name: _string(v, name) or ("" if v in ("", *known) else f"{name} is {reprlib.repr(v)}; {_suggestion(v, known)}")


def _is_number(v: Any) -> bool:
    return isinstance(v, float | Real) and not isinstance(v, bool)


def _is_finite(v: Any) -> bool:
    return _is_number(v) and -math.inf < v < math.inf


def _is_whole(v: Any) -> bool:
    return isinstance(v, Integral) and not isinstance(v, bool) and int(v) >= 0


def _select(v: Any, name: str) -> str:
    return _mapping(v, name) or next(filter(None, (_string(one, f"{name}.{key}") for key, one in v.items())), "")


def _backoff(v: Any, name: str) -> str:
    return _list_of(_amount)(v, name) or ("" if len(v) == 2 else f"{name} has length {len(v)}; expected (least, most)")


_list = _rule("a list", lambda v: isinstance(v, list | tuple))
_mapping = _rule("a mapping", lambda v: isinstance(v, Mapping))
_string = _rule("a string", lambda v: isinstance(v, str))
_optional_string = _rule("a string", lambda v: v is None or isinstance(v, str))  # such as os.environ.get returns
_boolean = _rule("True or False", lambda v: isinstance(v, bool))
_callback = _rule("a function", callable)
_seconds = _rule("a number of seconds, 0 or more", lambda v: _is_finite(v) and v >= 0)
_amount = _rule("a number, 0 or more", lambda v: _is_number(v) and v >= 0)
_speed = _rule("a finite number", lambda v: hasattr(v, "__float__") and not isinstance(v, bool) and math.isfinite(v))  # also a tensor
_argument = _rule("a finite number, a string, True or False", lambda v: _is_finite(v) or isinstance(v, str | bool))

# A parameter's name means the same in every call.
_RULES: Mapping[str, Rule] = {
    **dict.fromkeys(["id", "condition", "robot", "name", "interface", "key", "queue", "world", "reason", "label"], _string),
    **dict.fromkeys(["client", "token"], _optional_string),
    **dict.fromkeys(["anonymous", "compression", "cbor", "initial", "messages", "confirm", "detach", "untimed", "allow_blind"], _boolean),
    **dict.fromkeys(["choose", "accepted", "progress", "handler"], _callback),
    **dict.fromkeys(["min_interval", "for_", "ttl", "time", "timeout", "seconds", "duration"], _seconds),
    **dict.fromkeys(["connect_timeout", "ack_count", "ack_bytes", "ack_delay", "queue_count", "queue_bytes"], _amount),
    **dict.fromkeys(["forward", "sideways", "turn"], _speed),
    **dict.fromkeys(["brokers", "robots", "devices"], _list_of(_string)),
    **dict.fromkeys(["reading", "resume"], _mapping),
    "args": _list_of(_argument),
    "at_once": _rule("a whole number", _is_whole),
    "backoff": _backoff,
    "body": lambda v, name: "",
    "expression": lambda v, name: _select(v, name) if isinstance(v, Mapping) else _string(v, name),
    "index": _rule("a whole number from 0 to 65535", lambda v: _is_whole(v) and v < 1 << 16),
    "keep": _choice("all", "latest"),
    "select": _select,
    "ssl": _rule("an ssl.SSLContext", lambda v: isinstance(v, ssl.SSLContext)),
    "trigger": _choice("every", "rising", "change"),
}

# These keep their type: they are not data, or the method converts them.
_UNCONVERTED = frozenset({"choose", "accepted", "progress", "handler", "ssl", "resume", "reading", "forward", "sideways", "turn"})


class _Parameters:
    """The parameters of a method, without self."""

    def __init__(self, method: Callable[..., Any]) -> None:
        # The annotations can name classes that are not defined yet.
        signature = inspect.signature(method, annotation_format=Format.FORWARDREF)
        parameters = list(signature.parameters.values())[1:]
        self._call = method.__name__.replace("__init__", "Client")
        self._local = self._call in ("Client", "serve")  # these do not wait for a broker
        self._rules = {p.name: _RULES[p.name] for p in parameters}
        self._positional = [p.name for p in parameters if p.kind == p.POSITIONAL_OR_KEYWORD]
        self._rest = next((p.name for p in parameters if p.kind == p.VAR_POSITIONAL), None)
        self._keywords = [p.name for p in parameters if p.name != self._rest]
        self._optional = {p.name for p in parameters if p.default is None}

    def convert(self, args: tuple[Any, ...], keywords: dict[str, Any]) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Returns the arguments with NumPy's values as Python's own."""
        names = itertools.chain(self._positional, itertools.repeat(self._rest))
        args = tuple(value if name in _UNCONVERTED else native(value) for value, name in zip(args, names, strict=False))
        return args, {name: value if name in _UNCONVERTED else native(value) for name, value in keywords.items()}

    def check(self, args: tuple[Any, ...], keywords: dict[str, Any]) -> None:
        """Raises an error for an unknown keyword or a wrong value. Python itself refuses missing and surplus arguments."""
        for key in keywords:
            if key not in self._keywords:
                raise TypeError(f'callboard: {self._call}: unknown option "{key}"; {self._advice(key)}')
        given = dict(zip(self._positional, args, strict=False), **keywords)
        if self._rest:
            given[self._rest] = args[len(self._positional) :]
        for name, value in given.items():
            if (value is not None or name not in self._optional) and (wrong := self._rules[name](value, name)):
                message = f"{self._call}: {wrong}"
                raise ValueError(f"callboard: {message}") if self._local else CallboardError("bad_message", message)

    def _advice(self, key: str) -> str:
        advice = _suggestion(key, self._keywords)
        if self._call == "command" and key == "duration":
            return advice + '. A velocity\'s duration is its fourth argument: command(robot, "velocity", forward, sideways, turn, seconds)'
        return advice


def check_timeout(timeout: float | None) -> None:
    if timeout is not None and (wrong := _seconds(timeout, "timeout")):
        raise CallboardError("bad_message", wrong)


def checked_reading[F: Callable[..., Any]](method: F) -> F:
    """Like checked, for a method that publishes. A mistake also ends the device's last event."""

    def reject(client: Any, args: tuple[Any, ...], keywords: dict[str, Any]) -> None:
        client._session.publisher.reject({"robot": args[0] if args else None, **keywords})

    return checked(method, reject)


def checked[F: Callable[..., Any]](method: F, on_mistake: Callable[..., None] | None = None) -> F:
    """Makes a method check its arguments by their names."""
    parameters = _Parameters(method)

    def call(self: object, /, *args: Any, **keywords: Any) -> Any:
        try:
            args, keywords = parameters.convert(args, keywords)
            parameters.check(args, keywords)
        except Exception:
            if on_mistake:
                on_mistake(self, args, keywords)
            raise
        return method(self, *args, **keywords)

    async def call_async(self: object, /, *args: Any, **keywords: Any) -> Any:
        return await call(self, *args, **keywords)

    return cast(F, functools.wraps(method)(call_async if inspect.iscoroutinefunction(method) else call))
