"""What a watch delivers."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Optional

from ._entry import Entry


@dataclass(frozen=True)
class Event:
    # 'put', 'delete' or 'expire'.
    type: str
    key: str
    revision: int
    # Of a put.
    entry: Optional[Entry] = None


@dataclass(frozen=True)
class Batch:
    """All changes of one revision, or a whole snapshot. A watch from `revision` continues right after it."""

    revision: int
    events: list[Event]
    # If true, drop the keys that you have before you apply the events.
    reset: bool = False
