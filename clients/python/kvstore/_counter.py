"""An integer as a number, whether it is stored as JSON or as text."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, Optional

from ._checks import check_text
from ._entry import INTEGER_MAX, is_integer_text
from ._errors import invalid

if TYPE_CHECKING:
    from ._client import KvClient


class Counter:
    """A missing key counts as 0."""

    def __init__(self, client: KvClient, key: str) -> None:
        self.key = check_text('a key', key)
        self._client = client

    def get(self) -> int:
        entry = self._client.get(self.key)
        return 0 if entry is None else self._integer_of(entry.value)

    def increment(self, by: int = 1, *, ttl: Optional[int] = None, message: Optional[str] = None) -> int:
        """Returns the sum. `ttl` applies only if this creates the key."""
        return self._client.increment(self.key, by, ttl=ttl, message=message)

    def update(self, change: Callable[[int], int], *, message: Optional[str] = None) -> int:
        """An atomic read-modify-write, as `KvClient.update`. Returns the new value."""
        result = 0

        def write(value: Any) -> Any:
            nonlocal result
            result = change(self._integer_of(value))
            if type(result) is not int or abs(result) > INTEGER_MAX:
                raise invalid(f'the new value of a counter must be an integer below 2**53, not {result!r}')
            return result

        self._client.update(self.key, write, default=0, message=message)
        return result

    def _integer_of(self, value: Any) -> int:
        text = value.decode(errors='replace') if isinstance(value, bytes) else str(value)
        if is_integer_text(text):
            return int(text)
        raise invalid(f'{self.key!r} is not a counter: its value is {text[:40]!r}')
