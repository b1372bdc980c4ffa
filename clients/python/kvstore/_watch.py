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
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NoReturn, Optional
from urllib.parse import urlencode

from ._api import escape
from ._checks import check_range
from ._entry import Entry, parse_entry
from ._errors import KvError
from ._token import with_creators_token

if TYPE_CHECKING:
    from ._client import KvClient

_RECONNECT_PAUSE = 0.5
_PROGRESS = 5
# Without a word for so long, a watch is dead although nothing has closed it.
_SILENCE = 4 * _PROGRESS


@dataclass(frozen=True)
class Event:
    # 'put', 'delete' or 'expire'.
    type: str
    key: str
    revision: int
    # Of a put.
    entry: Optional[Entry] = None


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
    ):
        self._api = client._api.for_read(consistency)
        self._consistency = consistency
        self._bounds = check_range(prefix, start, end)
        self._path = f"/watch/{escape(self._bounds.pop('prefix', ''))}"
        # Everything up to it has been delivered.
        self._revision = from_revision
        # The id of the store that the revision belongs to.
        self._store: Optional[str] = None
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
            try:
                while not self._events and not self._is_closed:
                    if self._response is None:
                        self._connect()
                    else:
                        self._read()
            finally:
                if self._is_closed:
                    self._disconnect()
            if not self._events:
                raise StopIteration
            return self._events.popleft()

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Does not block. A thread that waits for the next event ends its loop."""
        self._leave_parents_stream()
        self._is_closed = True
        if self._reading.acquire(blocking=False):
            self._disconnect()
            self._reading.release()
        elif (in_use := self._socket) is not None:
            with suppress(OSError):
                # Why not the method of a TLS socket: it also drops the state that the reader is using.
                socket.socket.shutdown(in_use, socket.SHUT_RDWR)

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
        if self._revision is not None:
            query['from_revision'] = self._revision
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
            self._end_with_gap(f'changes are missing: the watch began in the store {self._store}, and has reached the store {store}')
        self._store = store
        revision = message['revision']
        try:
            events = [Event(each['type'], each['key'], revision, self._entry(each)) for each in message.get('events', [])]
        except KvError:
            # The next connection gets this message again.
            self._disconnect()
            if self._is_closed:
                return
            raise
        self._revision = revision
        self._events.extend(events)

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
