"""Changes that are applied together or not at all."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Mapping, Optional

from ._checks import NOT_GIVEN, check_count, check_guard, check_text
from ._entry import encode_value, put_fields, value_fields
from ._errors import KvError, cause_of, invalid
from ._lease import Lock

if TYPE_CHECKING:
    from ._client import KvClient


class Transaction:
    """Nothing is sent before `commit`."""

    def __init__(self, client: KvClient):
        self._api = client._api
        self._check_put = client._check_put
        # Each with the revision that its key must have.
        self._operations: list[tuple[dict[str, Any], Optional[int]]] = []
        self._checks: list[dict[str, Any]] = []
        # After `commit`, one for each operation: the version of a put, whether a deleted key was there, the sum of an
        # increment, the entry of a get.
        self.results: list[Any] = []

    def put(
        self,
        key: str,
        value: Any,
        *,
        ttl: Optional[int] = None,
        tags: Optional[Mapping[str, str]] = None,
        if_revision: int = NOT_GIVEN,
        lease: Optional[int] = None,
        content_type: Optional[str] = None,
    ) -> Transaction:
        """`ttl` is in whole seconds; 0: the key does not expire. `lease` is the id of a lease to expire with.

        `if_revision` is that of the entry that the change is based on; 0: there is none.
        """
        data, kind = encode_value(value, content_type)
        self._check_put(key, lease)
        return self._add('put', key, if_revision, content_type=kind, **value_fields(data), **put_fields(ttl, tags, lease))

    def delete(self, key: str, *, if_revision: int = NOT_GIVEN) -> Transaction:
        return self._add('delete', key, if_revision)

    def increment(self, key: str, by: int = 1, *, ttl: Optional[int] = None) -> Transaction:
        return self._add('add', key, NOT_GIVEN, by=by, **put_fields(ttl, None, None))

    def get(self, key: str) -> Transaction:
        """Reads the key as the operations before this one leave it."""
        return self._add('get', key, NOT_GIVEN)

    def check(self, key: str, revision: int) -> Transaction:
        """Commits only if the key still has this revision; 0: if there is no such key."""
        number = check_count('revision', revision)
        if number is None:
            raise invalid('check needs the revision of the entry, or 0 for a key that does not exist')
        self._checks.append(_comparison(check_text('a key', key), 'mod_revision', number))
        return self

    def guard(self, lock: Lock) -> Transaction:
        """Commits only if the lock is still held: a holder that was paused cannot overwrite the work of the next one."""
        if not isinstance(lock, Lock) or lock.namespace != self._api.namespace:
            raise invalid(f'guard takes a lock of the namespace {self._api.namespace!r}')
        self._checks.append(_comparison(lock.name, 'create_revision', lock.revision))
        return self

    def commit(self, *, message: Optional[str] = None) -> int:
        """Returns the revision. When a condition fails, nothing is changed and a `KvError` has CONDITION_FAILED."""
        answer = self._api.with_message(message).post('/transaction', self._request(), once=True)
        if not answer['succeeded']:
            refusal = KvError('CONDITION_FAILED', 'nothing was changed: a key has another revision, or a lock was lost')
            refusal.reason = 'mismatch'
            raise refusal
        revision = int(answer['revision'])
        try:
            self.results = [self._result(each, revision) for each in answer['results']]
        except Exception as error:
            if all(each['type'] == 'get' for each in answer['results']):
                raise
            message = f'the transaction was applied at revision {revision}, but a large value could not be read: {cause_of(error)}'
            raise KvError('COMMIT_UNKNOWN', message) from error
        return revision

    def _add(self, kind: str, key: str, if_revision: int, **fields: Any) -> Transaction:
        operation = {'type': kind, 'key': check_text('a key', key), **fields}
        self._operations.append((operation, check_count('if_revision', check_guard('if_revision', if_revision))))
        return self

    def _request(self) -> dict[str, Any]:
        """Conditions of operations where they suffice: then the store names the one that failed."""
        if not self._checks:
            return {'operations': [{**operation, **_conditions(revision)} for operation, revision in self._operations]}
        own = [_comparison(each['key'], 'mod_revision', number) for each, number in self._operations if number is not None]
        return {'compare': self._checks + own, 'success': [operation for operation, _ in self._operations]}

    def _result(self, result: dict[str, Any], revision: int) -> Any:
        if result['type'] == 'get':
            entry = result.get('entry')
            # The transaction may have replaced the value, and history may begin after the value was written.
            return entry and self._api.complete(entry, max(entry['mod_revision'], revision - 1))
        return result[{'put': 'version', 'delete': 'existed', 'add': 'number'}[result['type']]]


def _comparison(key: str, target: str, revision: int) -> dict[str, Any]:
    return {'key': key, 'target': target, 'op': '=', 'value': revision}


def _conditions(revision: Optional[int]) -> dict[str, Any]:
    if revision is None:
        return {}
    return {'conditions': [{'if_revision_match': revision} if revision else {'if_exists': False}]}
