"""Checks of arguments. Each returns what it checked, or raises INVALID_ARGUMENT."""

from __future__ import annotations

import math
from datetime import datetime, timezone
from typing import Any, Iterable, Mapping, Optional, Union

from ._errors import invalid

ReadTime = Union[datetime, str]

_MESSAGE_BYTES_MAX = 1024


# The default of a guard or bound, which can be told apart from a None that was passed.
NOT_GIVEN: Any = object()


def check_guard(name: str, value: Any) -> Any:
    """None if the guard or bound is not given. One that is None or empty would widen the write."""
    if value is None or value == '':
        blank = 'None' if value is None else 'empty'
        raise invalid(f'{name} is {blank}, so it would limit nothing: give it a value, or leave it out')
    return None if value is NOT_GIVEN else value


def check_text(what: str, value: Any) -> str:
    if not isinstance(value, str):
        raise invalid(f'{what} must be a str, not {type(value).__name__}')
    return value


def check_message(message: Optional[str]) -> Optional[str]:
    if message is None:
        return None
    size = len(check_text('message', message).encode())
    if size > _MESSAGE_BYTES_MAX:
        raise invalid(f'the message has {size} bytes: shorten it to {_MESSAGE_BYTES_MAX}')
    return message or None


def check_count(name: str, value: Any) -> Optional[int]:
    if value is None:
        return None
    is_whole = isinstance(value, int) or (isinstance(value, float) and value.is_integer())
    if isinstance(value, bool) or not is_whole or value < 0:
        raise invalid(f'{name} must be a whole number of 0 or more, not {value!r}')
    return int(value)


def check_tags(tags: Any) -> dict[str, str]:
    if tags is None:
        return {}
    if not isinstance(tags, Mapping):
        raise invalid(f'tags must be a dict, not {type(tags).__name__}')
    for name, text in tags.items():
        # The store checks the rest of a name. In a query it would take what follows = for the value.
        if '=' in check_text('the name of a tag', name):
            raise invalid(f'the name of the tag {name!r} has a =')
        check_text(f'the tag {name}', text)
    return dict(tags)


def check_seconds(name: str, value: Any) -> float:
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not 0 <= value < math.inf:
        raise invalid(f'{name} must be a number of seconds, 0 or more, not {value!r}')
    return float(value)


def check_keys(method: str, keys: Iterable[str]) -> list[str]:
    if isinstance(keys, (str, bytes)):
        raise invalid(f'{method}_many takes a list of keys: {method} takes a single one')
    return [check_text('a key', key) for key in keys]


def check_range(prefix: str, start: Optional[str], end: Optional[str]) -> dict[str, str]:
    """As parameters of a request."""
    if end == '':
        # The store would read it as no bound at all.
        raise invalid('end is empty, and no key comes before that: leave it out for a range without an end')
    bounds = {name: check_text(name, key) for name, key in (('start', start), ('end', end)) if key is not None}
    return {name: key for name, key in {'prefix': check_text('a prefix', prefix), **bounds}.items() if key}


def check_time(time: Optional[ReadTime]) -> Optional[str]:
    """The text of a read's `time`. The store checks the syntax of a string."""
    if time is None or (isinstance(time, str) and time != ''):
        return time
    if not isinstance(time, datetime):
        raise invalid(f"time must be a datetime, or a timestamp such as '2026-12-23T02:10:00Z', not {time!r}")
    if time.utcoffset() is None:
        raise invalid('time has no time zone: pass tzinfo, or call astimezone() for the local one')
    return time.astimezone(timezone.utc).isoformat(timespec='milliseconds')
