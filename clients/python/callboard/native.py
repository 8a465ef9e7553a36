"""Converts the values of NumPy and similar libraries to Python's own, without importing them."""

import json
from collections.abc import Mapping
from numbers import Integral, Real
from typing import Any

_ALREADY_NATIVE = frozenset({str, int, float, bool, type(None)})


def json_copy(value: Any) -> Any:
    """Returns a copy of a native value that is valid JSON: NaN and infinity become None."""
    return json.loads(json.dumps(value), parse_constant=lambda _: None)


def native(value: Any) -> Any:
    """Returns a value with its scalars as int, float, bool or str, and its arrays as lists."""
    if type(value) in _ALREADY_NATIVE:
        return value
    if hasattr(value, "tolist"):
        value = value.tolist()
    if isinstance(value, Mapping):
        return {native(name): native(one) for name, one in value.items()}
    if isinstance(value, list):
        return [native(one) for one in value]
    if isinstance(value, tuple):
        return tuple(native(one) for one in value)
    if isinstance(value, Real) and not isinstance(value, int | float):  # tolist keeps a longdouble
        return int(value) if isinstance(value, Integral) else float(value)
    return value
