"""JSON in which a number is written back with the digits that it was read with."""

from __future__ import annotations

import json
import re
import uuid
from typing import Any


class _StoredFloat(float):
    """A float that prints other digits than it was stored with, such as 1.10. Arithmetic gives a plain float."""

    digits: str


def from_json(text: str) -> Any:
    return json.loads(text, parse_float=_parse_float)


def to_json(value: Any) -> str:
    """Raises `ValueError` or `TypeError`, as `json.dumps` does."""
    text = json.dumps(value, ensure_ascii=False, allow_nan=False)
    if not re.search(r'\d[.e]', text):
        return text
    # `json` cannot write given digits, so they pass through it as strings with a mark that no data has.
    mark = uuid.uuid4().hex
    marked = _with_marked_digits(value, mark)
    return text if marked is value else re.sub(f'"{mark}([^"]*)"', r'\1', json.dumps(marked, ensure_ascii=False))


def _parse_float(digits: str) -> float:
    number = float(digits)
    if repr(number) == digits:
        return number
    stored = _StoredFloat(number)
    stored.digits = digits
    return stored


def _with_marked_digits(value: Any, mark: str) -> Any:
    """Returns the value itself if it has no stored digits."""
    if isinstance(value, _StoredFloat):
        return mark + value.digits
    if not isinstance(value, (dict, list, tuple)):
        return value
    items = list(value.values() if isinstance(value, dict) else value)
    marked = [_with_marked_digits(item, mark) for item in items]
    if all(new is old for new, old in zip(marked, items)):
        return value
    return dict(zip(value, marked)) if isinstance(value, dict) else marked
