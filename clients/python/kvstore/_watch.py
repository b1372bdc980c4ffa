"""Watches, over server-sent events."""

from __future__ import annotations

import http.client
import json
import math
import os
import socket
import threading
import time
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from typing import TYPE_CHECKING, Any, NoReturn, Optional
from urllib.parse import urlencode

from ._api import escape
from ._checks import ReadTime, check_range, check_time
from ._entry import Entry, parse_entry
from ._errors import KvError, invalid
from ._events import Batch, Event
from ._snapshots import Snapshots
from ._token import with_creators_token

if TYPE_CHECKING:
    from ._client import KvClient

_RECONNECT_PAUSE = 0.5
_PROGRESS = 5
# Without a word for so long, a watch is dead although nothing has closed it.
_SILENCE = 4 * _PROGRESS


class Watch:
    """For `for event in kv.watch('users/')`. It resumes by itself after an interruption. Any thread may close it."""

    def __init__(
        self,
        client: KvClient,
        prefix: str,
        from_revision: Optional[int],
        start: Optional[str] = None,
        end: Optional[str] = None,
        consistency: Optional[str] = None,
        current: bool = False,
        start_time: Optional[ReadTime] = None,
    ):
        if not isinstance(current, bool):
            raise invalid(f'current must be True or False, not {current!r}')
        if start_time is not None and (from_revision is not None or current):
            raise invalid('time cannot be combined with from_revision or current: pass only one start')
        self._start_time = check_time(start_time)
        self._api = client._api.for_read(consistency)
        self._consistency = consistency
        self._bounds = check_range(prefix, start, end)
        self._path = f"/watch/{escape(self._bounds.pop('prefix', ''))}"
        # Everything up to it has been received.
        self._revision = from_revision
        # The id of the store that the revision belongs to.
        self._store: Optional[str] = None
        self._snapshots = Snapshots() if current else None
        # If true, the reader has keys from before this watch.
        self._resumes = bool(from_revision)
        # A watch with `current` that resumes announces its start with an empty batch.
        self._announces_start = current
        self._batch: Optional[Batch] = None
        # The unread events of the last batch, for a loop over single events.
        self._events: deque[Event] = deque()
        self._connection: Optional[http.client.HTTPConnection] = None
        self._response: Optional[http.client.HTTPResponse] = None
        self._socket: Optional[socket.socket] = None
        self._is_closed = False
        # Held while the connection is used. Only its holder may close the connection.
        self._reading = threading.Lock()
        self._pid = os.getpid()
        api = with_creators_token(self._api, lambda: not self._is_closed)
        ends_at = time.monotonic() + self._api.timeout
        while self._response is None:
            self._connect(ends_at)
        self._api = api

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> Event:
        self._leave_parents_stream()
        with self._reading:
            while not self._events or self._is_closed:
                batch = self._next_batch()
                if batch is None:
                    raise StopIteration
                if batch.reset and self._resumes:
                    self._end_with_gap('changes are missing: the watch cannot resume at from_revision. Use batches(), which then has reset')
                self._events.extend(batch.events)
            return self._events.popleft()

    def batches(self) -> Iterator[Batch]:
        """Yields each revision whole, so that a program never sees half of a transaction.

        With `current`, the first batch is the whole snapshot, or has no events if the watch resumes. Use this method
        instead of iterating over the watch.
        """
        while True:
            self._leave_parents_stream()
            with self._reading:
                batch = self._next_batch()
            if batch is None:
                return
            yield batch

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Does not block. Ends the loop before its next event, also in another thread."""
        self._leave_parents_stream()
        self._is_closed = True
        if self._reading.acquire(blocking=False):
            self._disconnect()
            self._reading.release()
        elif (in_use := self._socket) is not None:
            with suppress(OSError):
                # Why not the method of a TLS socket: it also drops the state that the reader is using.
                socket.socket.shutdown(in_use, socket.SHUT_RDWR)

    def _next_batch(self) -> Optional[Batch]:
        """None once the watch is closed."""
        try:
            while self._batch is None and not self._is_closed:
                if self._response is None:
                    self._connect()
                else:
                    self._read()
        finally:
            if self._is_closed:
                self._disconnect()
        batch, self._batch = self._batch, None
        return None if self._is_closed else batch

    def _leave_parents_stream(self) -> None:
        """A forked process continues with a stream of its own."""
        if self._pid != os.getpid():
            self._pid, self._reading = os.getpid(), threading.Lock()
            self._connection = self._response = self._socket = None

    def _connect(self, ends_at: float = math.inf) -> None:
        """Only the first connection has a deadline."""
        query: dict[str, Any] = {'namespace': self._api.namespace, **self._bounds, 'progress_ms': _PROGRESS * 1000}
        if self._consistency is not None:
            query['consistency'] = self._consistency
        if self._snapshots is not None:
            query['current'] = 'true'
        if self._revision is not None:
            query['from_revision'] = self._revision
        elif self._start_time is not None:
            query['time'] = self._start_time
        try:
            self._response = self._api.gateways.stream(f'{self._path}?{urlencode(query)}', self._api.token, _SILENCE, self._connected)
            self._read()
            if self._response is None:
                raise KvError('UNAVAILABLE', 'the stream ended before its first message', True)
        except KvError as error:
            # While the store is down, a proxy may answer anything, such as 404.
            may_retry = error.retryable or (error._is_foreign and ends_at == math.inf)
            if not may_retry or time.monotonic() >= ends_at:
                raise
            self._pause(error, ends_at)

    def _pause(self, error: KvError, ends_at: float = math.inf) -> None:
        pause = max(_RECONNECT_PAUSE, error._retry_after if error._is_foreign or error.code == 'RATE_LIMITED' else 0)
        resumes_at = min(time.monotonic() + pause, ends_at)
        while not self._is_closed and time.monotonic() < resumes_at:
            time.sleep(_RECONNECT_PAUSE)

    def _connected(self, connection: http.client.HTTPConnection) -> None:
        self._connection, self._socket = connection, connection.sock
        if self._is_closed:
            raise ConnectionAbortedError('the watch was closed')

    def _disconnect(self) -> None:
        if self._connection is not None:
            self._connection.close()
        self._connection = self._response = self._socket = None

    def _read(self) -> None:
        """One message of the stream."""
        assert self._response is not None
        name, data = '', ''
        try:
            while True:
                line = self._response.readline().decode()
                if line == '':
                    return self._disconnect()
                line = line.rstrip('\r\n')
                if line.startswith('event: '):
                    name = line[7:]
                elif line.startswith('data: '):
                    data = line[6:]
                elif line == '' and name:
                    break
        except (OSError, http.client.HTTPException, ValueError):
            # The last one is of a line that was cut off.
            return self._disconnect()
        message = json.loads(data)
        if name == 'failed':
            return self._disconnect()
        if name == 'compacted':
            self._end_with_gap(message['detail'])
        store = message.get('store', self._store)
        if self._store not in (None, store):
            return self._on_other_store(store)
        self._store = store
        revision, page = message['revision'], message.get('snapshot')
        try:
            events = [
                Event(each['type'], each['key'], revision if page is None else each['mod_revision'], self._entry(each))
                for each in message.get('events', [])
            ]
        except KvError:
            # The next connection gets this message again.
            self._disconnect()
            if self._is_closed:
                return
            raise
        if page is None:
            self._on_changes(revision, events)
        else:
            self._on_page(revision, events, page)

    def _on_changes(self, revision: int, events: list[Event]) -> None:
        if self._snapshots is not None:
            # Revision 0 means that a snapshot is on its way.
            if revision == 0:
                return
            self._snapshots.record_changes(events)
        if events or self._announces_start:
            self._batch = Batch(revision, events)
        self._revision, self._announces_start = revision, False

    def _on_page(self, revision: int, puts: list[Event], flags: dict[str, bool]) -> None:
        assert self._snapshots is not None
        self._snapshots.add_page(puts, flags.get('first', False))
        if not flags.get('last'):
            return
        if revision < (self._revision or 0):
            self._snapshots.forget_revisions()
        batch = self._snapshots.finish(revision)
        if batch.events or batch.reset:
            self._batch = batch
        self._revision, self._announces_start = revision, False

    def _on_other_store(self, store: str) -> None:
        if self._snapshots is None:
            self._end_with_gap(f'changes are missing: the watch began in the store {self._store}, and has reached the store {store}')
        self._snapshots.forget_revisions()
        self._store = self._revision = None
        self._disconnect()

    def _end_with_gap(self, detail: str) -> NoReturn:
        self._is_closed = True
        self._disconnect()
        raise KvError('REVISION_COMPACTED', detail)

    def _entry(self, change: dict[str, Any]) -> Optional[Entry]:
        if change['type'] != 'put':
            return None
        while 'omitted_bytes' in change:
            try:
                return self._api.complete(change)
            except KvError as error:
                if error.code in ('REVISION_COMPACTED', 'KEY_NOT_FOUND'):
                    return parse_entry(change)
                if self._is_closed or not (error.retryable or error._is_foreign):
                    raise
                self._pause(error)
        return parse_entry(change)
