"""Calls the function of `update`, and catches the slips that would store a wrong value, or none."""

from __future__ import annotations

import copy
import re
from typing import Any, Callable, Optional

from ._entry import Entry, kind_of
from ._errors import invalid


def changed_value(change: Callable[[Any], Any], entry: Optional[Entry], default: Any) -> Any:
    argument = copy.deepcopy(default) if entry is None else entry.value
    before = repr(argument) if isinstance(argument, (dict, list)) else None
    result = change(argument)
    is_scalar = result is None or isinstance(result, (str, int, float))
    if is_scalar and before is not None and repr(argument) != before:
        raise invalid(f'the function of update has changed its argument, and returned {result!r:.60}: return the new value')
    if entry is not None and _is_repeated_number(entry, result) and _multiplies(change, entry):
        raise invalid(
            f'{entry.key!r} holds {entry.value!r} ({entry.content_type}), but the function uses it as a number, and would write '
            f'{result!r:.60}: store the key as JSON, or convert the value, as in int(value)'
        )
    return result


def _is_repeated_number(entry: Entry, result: Any) -> bool:
    """`count * 2` makes '55' of the text '5'. Python itself refuses other arithmetic on text or bytes."""
    text = entry.value
    if not isinstance(text, (str, bytes)) or type(result) is not type(text) or kind_of(entry.content_type) == 'json':
        return False
    is_number = re.fullmatch(rb'\s*-?[0-9]+(\.[0-9]+)?\s*', text.encode() if isinstance(text, str) else text)
    return bool(is_number and result != text and result == text * (len(result) // len(text)))


def _multiplies(change: Callable[[Any], Any], entry: Entry) -> bool:
    """Calls the function with the number, only to see whether it was written for one."""
    try:
        return isinstance(change(float(entry.value)), (int, float))
    except (TypeError, AttributeError):
        return False
