"""One batch, retried until each item has its outcome.

The store derives the idempotency key of an item from that of the request and the item's position. So while an item may have
been applied, the identical request is repeated. Otherwise the remaining items get a request of their own.
"""

from __future__ import annotations

from typing import Any, Mapping, Sequence, Union

from ._answers import parse_answer
from ._api import Api
from ._errors import KvError, as_kv_error, commit_unknown
from ._retries import REMEMBERED

ITEMS_MAX = 1000

Outcome = Union[dict[str, Any], KvError]

# The result of an item has only a code. These are worth a retry.
_TRANSIENT = {'RATE_LIMITED', 'OVERLOADED', 'NO_LEADER', 'NOT_PRIMARY', 'UNAVAILABLE', 'DEADLINE_EXCEEDED'}
_UNKNOWN = {'COMMIT_UNKNOWN', 'INTERNAL'}


def run_batch(api: Api, operation: str, items: Sequence[Any], fields: Mapping[str, Any]) -> list[Outcome]:
    """The outcomes in the order of the items. An error has a `key` unless it is that of a whole request."""
    outcomes: dict[int, Outcome] = {}
    # Each request settles at least one item.
    while remaining := [at for at in range(len(items)) if at not in outcomes]:
        request = _Request(api, operation, [items[at] for at in remaining])
        try:
            outcomes.update((remaining[at], outcome) for at, outcome in request.send(fields).items())
        except Exception as error:
            if operation == 'get' or not outcomes:
                raise
            outcomes.update(dict.fromkeys(remaining, as_kv_error(error)))
    return [outcomes[at] for at in range(len(items))]


class _Request:
    def __init__(self, api: Api, operation: str, items: list[Any]):
        self._api, self._operation, self._items = api, operation, items
        self._writes = operation != 'get'
        self._retries = api.retries()
        self._settled: dict[int, Outcome] = {}
        self._unknown: set[int] = set()

    def send(self, fields: Mapping[str, Any]) -> dict[int, Outcome]:
        """The outcomes by position. An item without one was not applied, and needs another request."""
        body = {'entries' if self._operation == 'put' else 'keys': self._items, **fields}
        try:
            self._api.post(f'/batch/{self._operation}', body, once=self._writes, retries=self._retries, read=self._read)
        except Exception as error:
            if not isinstance(error, KvError) and not any(map(self._is_unknown, self._unsettled())):
                raise
            failure = as_kv_error(error)
            for at in self._unsettled():
                self._fail(at, failure)
        return self._settled

    def _read(self, body: bytes) -> None:
        """Raises a retryable error if the request has to be repeated."""
        results = parse_answer(body)['results']
        for at in self._unsettled():
            self._record(at, results[at])
        unsettled = self._unsettled()
        if unsettled and (not self._settled or any(map(self._is_unknown, unsettled))):
            first = results[unsettled[0]]
            raise KvError(first['code'] if first['code'] in _TRANSIENT else 'UNAVAILABLE', first['detail'], True)

    def _record(self, at: int, result: dict[str, Any]) -> None:
        if result['status'] == 'ok':
            self._settled[at] = result
        elif self._writes and result['code'] in _UNKNOWN:
            self._unknown.add(at)
            self._retries.mark_unknown()
        elif result['code'] not in _TRANSIENT:
            error = KvError(result['code'], result['detail'])
            error.key, error.index, error.reason = result['key'], result.get('index'), result.get('reason')
            self._fail(at, error)

    def _fail(self, at: int, error: KvError) -> None:
        if self._is_unknown(at) and error.code != 'COMMIT_UNKNOWN' and error.code not in REMEMBERED:
            error = commit_unknown(error)
        self._settled[at] = error

    def _is_unknown(self, at: int) -> bool:
        # A timeout of the whole batch does not say which items were applied.
        is_request_unknown = any(code in self._retries.errors for code in ('COMMIT_UNKNOWN', 'DEADLINE_EXCEEDED'))
        return self._writes and (is_request_unknown or at in self._unknown)

    def _unsettled(self) -> list[int]:
        return [at for at in range(len(self._items)) if at not in self._settled]
