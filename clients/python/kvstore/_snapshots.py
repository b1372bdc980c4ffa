"""The snapshots of a watch with `current`. The first one is delivered whole, and later ones as their differences."""

from __future__ import annotations

from typing import Optional

from ._events import Batch, Event


class Snapshots:
    def __init__(self) -> None:
        # The revision of each key that the reader has. Unknown before the first snapshot.
        self._known: Optional[dict[str, int]] = None
        self._pages: list[Event] = []

    def add_page(self, puts: list[Event], is_first: bool) -> None:
        if is_first:
            self._pages = []
        self._pages.extend(puts)

    def finish(self, revision: int) -> Batch:
        puts, self._pages = self._pages, []
        before, self._known = self._known, {put.key: put.revision for put in puts}
        if before is None:
            return Batch(revision, puts, reset=True)
        changed = [put for put in puts if before.get(put.key) != put.revision]
        return Batch(revision, changed + [Event('delete', key, revision) for key in before if key not in self._known])

    def record_changes(self, events: list[Event]) -> None:
        if self._known is None:
            return
        for event in events:
            if event.type == 'put':
                self._known[event.key] = event.revision
            else:
                self._known.pop(event.key, None)

    def forget_revisions(self) -> None:
        """They mean nothing in a different or restored store, so the next snapshot reports every key."""
        if self._known is not None:
            self._known = dict.fromkeys(self._known, 0)
