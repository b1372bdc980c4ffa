"""Leases and locks. Daemon threads renew and monitor them, so they expire when the program exits.

Invariant: `held` is false before the store can expire the lease. It is measured from before the request that renewed it.
"""

from __future__ import annotations

import logging
import math
import threading
import time
from contextlib import suppress
from dataclasses import replace
from typing import Any, Optional

from ._api import Api, escape
from ._checks import check_count, check_seconds, check_text
from ._entry import encode_value, value_fields
from ._errors import KvError, cause_of, invalid
from ._token import with_creators_context, with_creators_token

# Within the time to live: two renewals may be lost.
_RENEWALS = 3
# The number of requests with which a grant tries to get a lease that has half of its time left.
_GRANT_REQUESTS_MAX = 3
# The holder of a lock reads its key at this interval.
_MONITOR_INTERVAL = 0.5
# The timeout of a request that waits for a lock. The store waits for three quarters of it.
_WAIT_MIN = 1
_WAIT_MAX = 10

# The namespace, name and lease of a lock.
LockId = tuple[str, str, int]


class Lease:
    """Keys that are written with `lease=lease.id` are deleted when it is released or expires. `with` releases it."""

    def __init__(self, api: Api, ttl: int, margin: float):
        seconds = check_count('ttl', ttl)
        if not seconds:
            raise invalid(f'the ttl of a lease must be 1 second or more, not {ttl!r}')
        if check_seconds('margin', margin) > seconds / 2:
            raise invalid(f'margin must be at most half of the time to live, {ttl}, not {margin}')
        self._api, self._ttl, self._margin = with_creators_context(api), seconds, margin
        self._background_api = with_creators_token(api, lambda: self.held)
        self.id, started_at = _grant_alive(api, seconds, seconds - margin)
        self._ends_at = started_at + seconds - margin
        self._renews_at = started_at + seconds / _RENEWALS
        # Set when the lease may have expired, and when it is released.
        self.lost = threading.Event()
        threading.Thread(target=self._keep_alive, name=f'kvstore lease {self.id}', daemon=True).start()

    @property
    def held(self) -> bool:
        """Once it is false, it stays so: what depends on the lease has to stop."""
        if time.monotonic() >= self._ends_at:
            self.lost.set()
        return not self.lost.is_set()

    def release(self) -> None:
        """Ends the lease at once, and its keys and locks with it."""
        self._revoke(self._api)

    def __enter__(self) -> Lease:
        return self

    def __exit__(self, *_: object) -> None:
        """A failed release must not replace the outcome of the block, or its caller would repeat finished work."""
        try:
            self.release()
        except Exception as error:
            message = 'the lease %d may not be released, and expires within %d s: %s'
            logging.getLogger('kvstore').warning(message, self.id, self._ttl, cause_of(error))

    def _revoke(self, api: Api) -> None:
        self.lost.set()
        try:
            api.call('DELETE', f'/leases/{self.id}')
        except KvError as error:
            if error.code != 'LEASE_NOT_FOUND':
                raise

    def _keep_alive(self) -> None:
        try:
            while not self.lost.wait(min(self._renews_at, self._ends_at) - time.monotonic()) and self.held:
                started_at = time.monotonic()
                self._renews_at = started_at + self._ttl / _RENEWALS
                try:
                    api = replace(self._background_api, timeout=self._ends_at - started_at)
                    api.call('POST', f'/leases/{self.id}/keep-alive')
                    self._ends_at = started_at + self._ttl - self._margin
                except KvError as error:
                    if error.code == 'LEASE_NOT_FOUND':
                        return
        finally:
            self.lost.set()
            self._api.gateways.disconnect()


def _grant_alive(api: Api, ttl: int, life: float) -> tuple[int, float]:
    """Returns a lease, and the time from which its `life` counts. After a late answer it is first renewed, or granted again."""
    lease: Optional[int] = None
    took = 0.0
    for request in range(1, _GRANT_REQUESTS_MAX + 1):
        started_at = time.monotonic()
        try:
            if lease is None:
                lease = int(api.post('/leases', {'ttl_seconds': ttl}, once=True)['lease'])
            else:
                api.call('POST', f'/leases/{lease}/keep-alive')
        except KvError as error:
            if error.code != 'LEASE_NOT_FOUND':
                raise
            lease = None
            continue
        took = time.monotonic() - started_at
        if took < (life / 2 if request < _GRANT_REQUESTS_MAX else life):
            return lease, started_at
    message = f'the store took {took:.1f} s to answer, too long to keep a lease of {ttl} s alive: try again, or use a longer ttl'
    raise KvError('DEADLINE_EXCEEDED', message, True)


class Lock:
    """It has one holder at a time. It is lost when its lease expires, and when its key is deleted or replaced."""

    def __init__(
        self, api: Api, name: str, ttl: int, wait: Optional[float], value: Any, margin: float, empty_locks: set[LockId]
    ):
        """A lock without a value is in `empty_locks` while it is held."""
        self.name = check_text('the name of a lock', name)
        self.namespace = api.namespace
        self._api, self._path = api, f'/locks/{escape(name)}'
        fields = value_fields(encode_value(value)[0])
        ends_at = time.monotonic() + (math.inf if wait is None else check_seconds('wait', wait))
        while True:
            self.lease = Lease(api, ttl, margin)
            try:
                # The fencing token: it grows with each holder.
                self.revision = self._acquire(fields, ends_at)
                break
            except BaseException as error:
                # Also after an interrupt: a request that is still on its way cannot take the lock for a revoked lease.
                with suppress(KvError):
                    self.lease.release()
                has_expired = isinstance(error, KvError) and error.code == 'LEASE_NOT_FOUND'
                if not has_expired or time.monotonic() >= ends_at:
                    raise
        # Set when the lock may be lost, and when it is released.
        self.lost = self.lease.lost
        self._id = (self.namespace, name, self.lease.id)
        if fields['value'] == '':
            empty_locks.add(self._id)
        threading.Thread(target=self._monitor, args=(empty_locks,), name=f'kvstore lock {name}', daemon=True).start()

    @property
    def held(self) -> bool:
        """Once it is false, it stays so: what the lock guards has to stop."""
        return self.lease.held

    def release(self) -> None:
        self.lease.release()

    def __enter__(self) -> Lock:
        return self

    def __exit__(self, *_: object) -> None:
        self.lease.__exit__()

    def _acquire(self, fields: dict[str, Any], ends_at: float) -> int:
        is_first_try = True
        while self.lease.held:
            left = ends_at - time.monotonic()
            waits = min(left * 4 / 3, _WAIT_MAX)
            try:
                if waits >= _WAIT_MIN and not is_first_try:
                    path, request = f'{self._path}?timeout={math.ceil(waits * 1000)}ms', {**fields, 'wait': True}
                    answer = self._api.post(path, {'lease': self.lease.id, **request}, waits=waits)
                else:
                    answer = self._api.post(self._path, {'lease': self.lease.id, **fields})
                if self.lease.held:
                    return int(answer['revision'])
            except KvError as error:
                if error.reason not in ('lock-held', 'not-a-lock') or left <= 0:
                    raise
                if is_first_try:
                    is_first_try = False
                    if error.reason == 'not-a-lock':
                        self._warn_of_ordinary_key()
                elif waits < _WAIT_MIN:
                    # So short a timeout would fail on a busy store: the rest of the wait is polled.
                    time.sleep(min(left, 0.1))
        raise KvError('LEASE_NOT_FOUND', 'the lease of the lock was not renewed in time')

    def _warn_of_ordinary_key(self) -> None:
        message = 'waiting, because %r is an ordinary key, not a lock: delete it, or choose another name'
        logging.getLogger('kvstore').warning(message, self.name)

    def _monitor(self, empty_locks: set[LockId]) -> None:
        api = self.lease._background_api
        try:
            while not self.lost.wait(_MONITOR_INTERVAL):
                # While the store is unreachable, the lease decides whether the lock is lost.
                with suppress(KvError):
                    if not self._owns_key(api):
                        self.lease._revoke(api)
        finally:
            empty_locks.discard(self._id)
            self._api.gateways.disconnect()

    def _owns_key(self, api: Api) -> bool:
        try:
            try:
                holder = api.call('GET', self._path)
            except KvError as error:
                if error.code != 'PERMISSION_DENIED':
                    raise
                # A user who may only write acquires it again: the holder gets the same revision.
                holder = {'lease': self.lease.id, **api.post(self._path, {'lease': self.lease.id})}
        except KvError as error:
            if error.code in ('KEY_NOT_FOUND', 'CONDITION_FAILED'):
                return False
            raise
        return (holder['lease'], holder['revision']) == (self.lease.id, self.revision)
