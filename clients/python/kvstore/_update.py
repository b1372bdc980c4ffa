"""Calls the function of `update`, and catches the slips that would store a wrong value, or none."""

from __future__ import annotations

import copy
from typing import Any, Callable, Optional

from ._entry import Entry, is_integer_text
from ._errors import invalid


def changed_value(change: Callable[[Any], Any], entry: Optional[Entry], default: Any) -> Any:
    argument = copy.deepcopy(default) if entry is None else entry.value
    before = repr(argument) if isinstance(argument, (dict, list)) else None
    result = change(argument)
    is_scalar = result is None or isinstance(result, (str, int, float))
    if is_scalar and before is not None and repr(argument) != before:
        raise invalid(f'the function of update has changed its argument, and returned {result!r:.60}: return the new value')
    if entry is None or not _is_repeated_counter(entry, result):
        return result
    try:
        product = change(int(argument))
    except (TypeError, AttributeError):
        # The function takes only a str.
        return result
    return product if type(product) is int else result


def _is_repeated_counter(entry: Entry, result: Any) -> bool:
    """Below feature level 32, `increment` stored its sum as text. `count * 2` makes '55' of such a '5'."""
    text = entry.value
    if entry.content_type != 'text/plain' or not is_integer_text(text) or not isinstance(result, str):
        return False
    return bool(result == text * (len(result) // len(text)))
