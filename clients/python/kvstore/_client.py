"""The operations of the client."""

from __future__ import annotations

import copy
import math
import random
import ssl
import time
from dataclasses import replace
from typing import Any, Callable, Iterable, List, Literal, Mapping, Optional, Sequence, Union

from ._api import Api, escape
from ._backoff import backoff
from ._batch import ITEMS_MAX, run_batch
from ._bulk_write import BulkWrite, batches
from ._checks import (
    NOT_GIVEN,
    ReadTime,
    check_count,
    check_guard,
    check_keys,
    check_message,
    check_range,
    check_text,
    check_time,
)
from ._counter import Counter
from ._entry import SMALL_MAX, Entry, encode_value, kept_format, put_fields, value_fields
from ._errors import KvError, invalid
from ._gateways import Gateways, authorization, basic_credentials
from ._lease import Lease, Lock, LockId
from ._listing import Listing
from ._token import with_creators_context
from ._transaction import Transaction
from ._update import changed_value
from ._watch import Watch

Consistency = Literal['linearizable', 'lease', 'session', 'eventual']

_CONFLICT_PAUSE_MAX = 0.1


class KvClient:
    """`endpoints` are the addresses of one or more gateways; `timeout` is that of a call, in seconds.

    `token` is that of a store which asks for one. A function is asked before each request, so that the token can change.
    `user` is a username and its password, in place of a token.
    `tls` is for addresses with https, such as `ssl.create_default_context(cafile='ca.crt')`.
    """

    def __init__(
        self,
        endpoints: Union[str, Sequence[str]],
        *,
        namespace: str = 'default',
        timeout: float = 10,
        token: Union[str, Callable[[], str], None] = None,
        tls: Optional[ssl.SSLContext] = None,
        user: Optional[tuple[str, str]] = None,
    ):
        addresses = [endpoints] if isinstance(endpoints, str) else list(endpoints)
        if not addresses:
            raise invalid('at least one gateway is needed')
        if isinstance(timeout, bool) or not isinstance(timeout, (int, float)) or not 0 < timeout < math.inf:
            raise invalid(f'timeout must be a number of seconds above 0, not {timeout!r}')
        if user is not None:
            if token:
                raise invalid('token and user are both given: use one of them')
            token = basic_credentials(user)
        if not callable(token):
            authorization(token)
        self._api = Api(Gateways(addresses, tls), _check_namespace(namespace), timeout, token)
        self._empty_locks: set[LockId] = set()

    def namespace(self, name: str) -> KvClient:
        """The same store with other keys."""
        client = copy.copy(self)
        client._api = replace(self._api, namespace=_check_namespace(name))
        return client

    def get(
        self,
        key: str,
        *,
        revision: Optional[int] = None,
        time: Optional[ReadTime] = None,
        consistency: Optional[Consistency] = None,
        min_revision: Optional[int] = None,
    ) -> Optional[Entry]:
        """None when there is no such key. `revision` or `time` reads the key as it was then."""
        if revision is None and time is None:
            return self.get_many([key], consistency=consistency, min_revision=min_revision)[0]
        query, accept = _read_fields(revision, time, consistency, min_revision), 'application/vnd.kvstore.entry+json'
        stored = self._call_for_key('GET', key, query, {'accept': accept})
        return None if stored is None else self._api.for_read(consistency, revision).complete(stored)

    def get_many(
        self, keys: Iterable[str], *, consistency: Optional[Consistency] = None, min_revision: Optional[int] = None
    ) -> List[Optional[Entry]]:
        """In the order of the keys."""
        left = check_keys('get', keys)
        fields = _read_fields(None, None, consistency, min_revision)
        entries: List[Optional[Entry]] = []
        api, count = self._api.for_read(consistency), ITEMS_MAX
        while left:
            outcomes = run_batch(api, 'get', left[:count], fields)
            # The next request has to wait until the rate limit has made up for this one.
            api = replace(api, waits_for_limit=True)
            error = next((each for each in outcomes if isinstance(each, KvError) and each.code != 'KEY_NOT_FOUND'), None)
            if error is None:
                left = left[count:]
                entries.extend(None if isinstance(each, KvError) else self._newest(api, each) for each in outcomes)
            elif error.code == 'INVALID_ARGUMENT' and error.key is None and len(outcomes) > 1:
                # The store limits the size of an answer, which only it knows.
                count = len(outcomes) // 2
            else:
                raise error
        return entries

    def put(
        self,
        key: str,
        value: Any,
        *,
        ttl: Union[int, Literal['keep'], None] = None,
        tags: Optional[Mapping[str, str]] = None,
        if_revision: int = NOT_GIVEN,
        lease: Optional[int] = None,
        content_type: Optional[str] = None,
        message: Optional[str] = None,
    ) -> int:
        """Returns the revision. A value has at most 16 MiB.

        The options are those of `Transaction.put`. `ttl='keep'` leaves the time to live or the lease that the key has.
        `message`, which every write takes, is stored with the revision and shown by `history`. It has at most 1,024 bytes.
        """
        data, kind = encode_value(value, content_type)
        if ttl == 'keep' or len(data) > SMALL_MAX:
            self._check_put(key, lease)
            return put_alone(self._api.with_message(message), key, data, {'content-type': kind}, ttl, tags, if_revision, lease)
        change = self.transaction()
        change.put(key, data, ttl=ttl, tags=tags, if_revision=if_revision, lease=lease, content_type=kind)
        return change.commit(message=message)

    def put_many(
        self,
        values: Mapping[str, Any],
        *,
        ttl: Optional[int] = None,
        tags: Optional[Mapping[str, str]] = None,
        lease: Optional[int] = None,
        message: Optional[str] = None,
    ) -> List[int]:
        """Writes any number of keys in few requests, and returns their revisions. It is not atomic: a transaction is."""
        if not isinstance(values, Mapping):
            raise invalid(f'put_many takes a dict of keys and values, not {type(values).__name__}')
        fields = put_fields(ttl, tags, lease)
        encoded = {check_text('a key', key): encode_value(value) for key, value in values.items()}
        for key in encoded:
            self._check_put(key, lease)
        small = (
            {'key': key, 'content_type': kind, **value_fields(data), **fields}
            for key, (data, kind) in encoded.items()
            if len(data) <= SMALL_MAX
        )
        write = BulkWrite(self._api.with_message(message))
        revisions = {each['key']: each['mod_revision'] for batch in batches(small) for each in write.batch('put', batch)}
        return [
            revisions.get(key)
            or write.alone(key, lambda api: put_alone(api, key, data, {'content-type': kind}, ttl, tags, NOT_GIVEN, lease))
            for key, (data, kind) in encoded.items()
        ]

    def update(
        self,
        key: str,
        change: Callable[[Any], Any],
        *,
        default: Any = None,
        ttl: Optional[int] = None,
        tags: Optional[Mapping[str, str]] = None,
        message: Optional[str] = None,
    ) -> Optional[int]:
        """Replaces the value by `change(value)`, and returns the revision. A missing key has a copy of `default`.

        `change` is called again when another write came first, until the timeout of the client is over. If it returns None,
        nothing is written, and it must not have changed its argument. Time to live or lease, tags and content type stay, unless the options have others.
        """
        if not callable(change):
            raise invalid(f'change must be a function, not {type(change).__name__}')
        put_fields(ttl, tags, None)
        check_message(message)
        ends_at = time.monotonic() + self._api.timeout
        pauses = backoff(0.001, _CONFLICT_PAUSE_MAX)
        while True:
            entry = self.get(key)
            self._refuse_own_lock(entry)
            value = changed_value(change, entry, default)
            if value is None:
                return None
            try:
                if entry is None:
                    return self.put(key, value, ttl=ttl, tags=tags, if_revision=0, message=message)
                return self._replace(entry, value, ttl, entry.tags if tags is None else tags, message)
            except KvError as error:
                if error.reason != 'mismatch' or time.monotonic() >= ends_at:
                    raise
            time.sleep(random.uniform(0, next(pauses)))

    def patch(
        self, key: str, members: Mapping[str, Any], *, if_revision: int = NOT_GIVEN, message: Optional[str] = None
    ) -> int:
        """Applies a JSON merge patch, in which None removes a member, and returns the revision. The key must exist."""
        if not isinstance(members, Mapping):
            raise invalid(f'a patch must be a mapping, not {type(members).__name__}')
        data, _ = encode_value(dict(members))
        headers = {'content-type': 'application/merge-patch+json', **_precondition(if_revision)}
        path = f"/keys/{escape(check_text('a key', key))}"
        return int(self._api.with_message(message).call('PATCH', path, headers=headers, data=data)['revision'])

    def delete(self, key: str, *, if_revision: int = NOT_GIVEN, message: Optional[str] = None) -> bool:
        """Whether it was there."""
        change = self.transaction().delete(key, if_revision=if_revision)
        change.commit(message=message)
        return bool(change.results[0])

    def delete_many(self, keys: Iterable[str], *, message: Optional[str] = None) -> List[bool]:
        """Whether each was there. It is not atomic."""
        write = BulkWrite(self._api.with_message(message))
        return [each['existed'] for batch in batches(check_keys('delete', keys)) for each in write.batch('delete', batch)]

    def delete_range(
        self, prefix: str = NOT_GIVEN, *, start: str = NOT_GIVEN, end: str = NOT_GIVEN, message: Optional[str] = None
    ) -> int:
        """How many keys there were. It needs a prefix or a bound. More than 1,000 keys are deleted in several steps."""
        bounds = check_range(check_guard('prefix', prefix) or '', check_guard('start', start), check_guard('end', end))
        return int(self._api.with_message(message).call('DELETE', '/keys', bounds)['deleted'])

    def increment(self, key: str, by: int = 1, *, ttl: Optional[int] = None, message: Optional[str] = None) -> int:
        """Adds to an integer, which a missing key has as 0, and returns the sum. The key is then JSON.

        `ttl` applies only if this creates the key.
        """
        change = self.transaction().increment(key, by, ttl=ttl)
        change.commit(message=message)
        return int(change.results[0])

    def counter(self, key: str) -> Counter:
        """The key as an integer, whether it is stored as text or as JSON."""
        return Counter(self, key)

    def expire(self, key: str, ttl: Optional[int], *, message: Optional[str] = None) -> bool:
        """Sets the time to live, from now on; None: the key does not expire. False when there is no such key."""
        seconds = check_count('ttl', ttl)
        if seconds == 0:
            # Other stores delete the key then.
            raise invalid('0 is not a valid time to live here: remove the expiry (None), or delete the key')
        query = {'ttl': f'{seconds}s' if seconds else 'none'}
        return self._call_for_key('PATCH', key, query, {}, message) is not None

    def list(
        self,
        prefix: str = '',
        *,
        start: Optional[str] = None,
        end: Optional[str] = None,
        reverse: bool = False,
        limit: Optional[int] = None,
        revision: Optional[int] = None,
        time: Optional[ReadTime] = None,
        consistency: Optional[Consistency] = None,
        min_revision: Optional[int] = None,
    ) -> Listing[Entry]:
        """Entries in the order of their keys, of one revision: those with the prefix, from `start` on and before `end`."""
        query = {**check_range(prefix, start, end), **_read_fields(revision, time, consistency, min_revision)}
        query.update(_direction(reverse))
        api = with_creators_context(self._api.for_read(consistency, revision))
        entries: Listing[Entry] = Listing(api, '/keys', query, limit, lambda each: api.complete(each, entries.revision))
        return entries

    def keys(
        self,
        prefix: str = '',
        *,
        start: Optional[str] = None,
        end: Optional[str] = None,
        reverse: bool = False,
        limit: Optional[int] = None,
        revision: Optional[int] = None,
        time: Optional[ReadTime] = None,
        consistency: Optional[Consistency] = None,
        min_revision: Optional[int] = None,
        every: Optional[int] = None,
    ) -> Listing[str]:
        """As `list`, without reading the values. `every=N`: only the first key and each Nth after it, to split the range."""
        if check_count('every', every) == 0:
            raise invalid('every must be 1 or more: leave it out for all keys')
        query = {**check_range(prefix, start, end), **_read_fields(revision, time, consistency, min_revision)}
        query.update(_direction(reverse), keys_only='true')
        api = with_creators_context(self._api)
        return Listing(api, '/keys', {**query, 'every': check_count('every', every)}, limit, lambda stored: str(stored['key']))

    def count(
        self,
        prefix: str = '',
        *,
        start: Optional[str] = None,
        end: Optional[str] = None,
        revision: Optional[int] = None,
        time: Optional[ReadTime] = None,
        consistency: Optional[Consistency] = None,
        min_revision: Optional[int] = None,
    ) -> int:
        """How many keys `list` would have."""
        query = {**check_range(prefix, start, end), **_read_fields(revision, time, consistency, min_revision)}
        return int(self._api.call('GET', '/keys', {**query, 'count_only': 'true'})['count'])

    def history(self, key: str, *, limit: Optional[int] = None) -> Listing[Entry]:
        """The versions of a key that are kept, the newest first. A removal is one, too: see `Entry.removed`."""
        api = with_creators_context(self._api)
        return Listing(api, f"/history/{escape(check_text('a key', key))}", {}, limit, api.complete)

    def transaction(self) -> Transaction:
        """Several changes, all or none of them."""
        return Transaction(self)

    def watch(
        self,
        prefix: str = '',
        from_revision: Optional[int] = None,
        *,
        start: Optional[str] = None,
        end: Optional[str] = None,
        consistency: Optional[Consistency] = None,
        current: bool = False,
        time: Optional[ReadTime] = None,
    ) -> Watch:
        """Changes in order and once, also over interruptions. What is written after this call is delivered.

        It takes a prefix or bounds, not both. With `consistency='eventual'`, a standby serves it too.
        With `current`, it begins with the existing keys, and outlasts a gap in history.
        With `time`, it begins with the changes after that time.
        """
        return Watch(self, prefix, from_revision, start, end, consistency, current, time)

    def lease(self, ttl: int, *, margin: float = 0) -> Lease:
        """A lease that a thread renews until it is released. It counts as lost `margin` seconds before it can expire."""
        return Lease(self._api, ttl, margin)

    def lock(
        self, name: str, *, ttl: int = 15, wait: Optional[float] = None, value: Any = '', margin: float = 0
    ) -> Lock:
        """Acquires a lock, for `with kv.lock('report'):`. It outlives a holder that crashes by `ttl` seconds.

        `wait` is how many seconds to wait for another holder, by default until the lock is free; 0 asks once. After that
        the error is CONDITION_FAILED. `value` is what others read of the holder, such as its address.
        """
        return Lock(self._api, name, ttl, wait, value, margin, self._empty_locks)

    def _check_put(self, key: str, lease: Optional[int]) -> None:
        """Without a lease, a put to a lock either replaces the lock, or is deleted with it."""
        if lease is None and any(name == key for _, name, _ in self._empty_locks.copy()):
            self._refuse_own_lock(self.get(key))

    def _refuse_own_lock(self, entry: Optional[Entry]) -> None:
        """A lock with a value describes its holder, who may update that. One without a value was mistaken for the data."""
        if entry is not None and (self._api.namespace, entry.key, entry.lease) in self._empty_locks:
            raise invalid(
                f'{entry.key!r} is a lock that this client holds, so it cannot keep data: '
                f"give the lock a name of its own, such as {'locks/' + entry.key!r}"
            )

    def _replace(self, entry: Entry, value: Any, ttl: Optional[int], tags: Mapping[str, str], message: Optional[str]) -> int:
        kind, coding = kept_format(entry, value)
        data, kind = encode_value(value, kind)
        headers = {'content-type': kind, **({'content-encoding': coding} if coding else {})}
        api = self._api.with_message(message)
        return put_alone(api, entry.key, data, headers, 'keep' if ttl is None else ttl, tags, entry.revision, None)

    def _call_for_key(
        self, method: str, key: str, query: Mapping[str, Any], headers: Mapping[str, str], message: Optional[str] = None
    ) -> Any:
        """None when there is no such key."""
        try:
            return self._api.with_message(message).call(method, f"/keys/{escape(check_text('a key', key))}", query, headers=headers)
        except KvError as error:
            if error.code != 'KEY_NOT_FOUND':
                raise
            return None

    def _newest(self, api: Api, stored: dict[str, Any]) -> Optional[Entry]:
        """The entry with its large value; when that is no longer there, the newest one."""
        try:
            return api.complete(stored)
        except KvError as error:
            if error.code != 'REVISION_COMPACTED':
                raise
            return self.get(stored['key'], consistency='eventual' if api.reads_copy else None)


def put_alone(
    api: Api,
    key: str,
    data: bytes,
    headers: dict[str, str],
    ttl: Union[int, Literal['keep'], None],
    tags: Optional[Mapping[str, str]],
    if_revision: int,
    lease: Optional[int],
) -> int:
    fields = put_fields(None if ttl == 'keep' else ttl, tags, lease)
    query = {
        'ttl': ttl if ttl == 'keep' else fields.get('ttl_seconds'),
        'tag': [f'{name}={text}' for name, text in fields.get('tags', {}).items()],
        'lease': fields.get('lease'),
    }
    headers = {**headers, **_precondition(if_revision)}
    path = f"/keys/{escape(check_text('a key', key))}"
    return int(api.call('PUT', path, query, headers=headers, data=data)['revision'])


def _read_fields(
    revision: Optional[int], time: Optional[ReadTime], consistency: Optional[str], min_revision: Optional[int]
) -> dict[str, Any]:
    if check_count('revision', revision) == 0:
        # The store would read the present.
        raise invalid('revisions begin at 1: leave revision out to read the present')
    return {
        'revision': check_count('revision', revision),
        'time': check_time(time),
        'consistency': None if consistency is None else check_text('consistency', consistency),
        'min_revision': check_count('min_revision', min_revision),
    }


def _check_namespace(name: str) -> str:
    if check_text('a namespace', name) == '':
        raise invalid("the namespace is empty: the default one is named 'default'")
    return name


def _precondition(if_revision: int) -> dict[str, str]:
    revision = check_count('if_revision', check_guard('if_revision', if_revision))
    if revision is None:
        return {}
    return {'if-match': f'"{revision}"'} if revision else {'if-none-match': '*'}


def _direction(reverse: bool) -> dict[str, str]:
    if not isinstance(reverse, bool):
        raise invalid(f'reverse must be True or False, not {reverse!r}')
    return {'reverse': 'true'} if reverse else {}
