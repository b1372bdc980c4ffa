"""The one formula for pauses between tries."""

from __future__ import annotations

from typing import Iterator


def backoff(first: float, longest: float) -> Iterator[float]:
    """Pauses in seconds, without end. Each is twice the one before, up to a limit."""
    pause = first
    while True:
        yield pause
        pause = min(pause * 2, longest)
