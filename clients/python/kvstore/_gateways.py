"""HTTP requests to the gateways of a store: connections, credentials, retries and failover."""

from __future__ import annotations

import base64
import http.client
import json
import os
import re
import select
import socket
import ssl
import threading
import time
from contextlib import closing, suppress
from typing import Any, Callable, Optional, Union
from urllib.parse import SplitResult, urlsplit

from ._answers import error_of, foreign_error
from ._checks import check_text
from ._errors import KvError, commit_unknown, invalid
from ._retries import Retries
from ._store import STORE_ID_HEADER, ExpectedStore

Token = Union[str, Callable[[], str], None]

# A gateway that is paused does not answer: a try at one of several takes a part of the time.
_SHARE_OF_TRY = 3
_TRY_MIN = 0.5
# What a call sends has a second more for so many bytes.
_BYTES_PER_SECOND = 256 * 1024
# An answer may take this many times as long as the last one before its connection is suspected.
_LATENCY_MARGIN = 4
# Counting and deleting a range take as long as the range is large.
_UNBOUNDED_WORK = re.compile(r'DELETE /keys\?|GET /keys\?.*count_only=')
# In TLS 1.3 these arrive after the request was written, but the server has not read it.
_CLIENT_CERTIFICATE_ALERT = re.compile('_ALERT_(.*CERTIFICATE|UNKNOWN_CA)')


class Gateways:
    """Connections of this thread of this process to the gateway that answers."""

    def __init__(self, addresses: list[str], tls: Optional[ssl.SSLContext]):
        self._urls = [_url_of(each) for each in addresses]
        if tls is not None and not isinstance(tls, ssl.SSLContext):
            raise invalid(f'tls must be an ssl.SSLContext, not {type(tls).__name__}')
        if tls is not None and all(url.scheme == 'http' for url in self._urls):
            raise invalid('tls is given, but nothing would be encrypted: begin the addresses with https://')
        self._tls = tls
        self._current = 0
        self._latency = 0.0
        self._own = threading.local()
        self._store = ExpectedStore([url.netloc for url in self._urls]) if len(self._urls) > 1 else None

    def __reduce__(self) -> tuple[Any, ...]:
        """A client that is pickled for another process leaves its connections behind, and keeps its store."""
        return Gateways, ([url.geturl() for url in self._urls], self._tls), {'_store': self._store}

    def ask(
        self,
        method: str,
        path: str,
        headers: dict[str, Any],
        body: Optional[bytes],
        token: Token,
        retries: Retries,
        read: Callable[[bytes], Any],
        waits: float = 0,
    ) -> tuple[http.client.HTTPResponse, Any]:
        """`read` parses the body, and may raise a retryable error. `waits` is how long the store may hold back its answer."""
        retries.ends_at += waits + len(body or b'') // _BYTES_PER_SECOND
        while True:
            gateway = self._current
            try:
                sent = {**headers, **self._store_header(retries.left), **authorization(token), **retries.begin_try()}
                response, answer = self._try(method, path, sent, body, retries.left, waits)
                try:
                    return response, read(answer)
                except ValueError as cause:
                    raise foreign_error(response, 'idempotency-key' in headers) from cause
            except Exception as error:
                if isinstance(error, KvError) and error.code == 'INTERNAL' and 'idempotency-key' in headers:
                    # The store may fail in this way after it has applied the write.
                    raise commit_unknown(error) from error
                if not isinstance(error, KvError) or not retries.wait(error, gateway, self._current):
                    raise retries.final_error(error)

    def disconnect(self) -> None:
        """Closes the connections of this thread."""
        connections = self._open_connections()
        while connections:
            connections.popitem()[1].close()

    def _try(
        self, method: str, path: str, headers: dict[str, Any], body: Optional[bytes], left: float, waits: float
    ) -> tuple[http.client.HTTPResponse, bytes]:
        # Why not a part of the time to send: a try needs all of it.
        more = len(body or b'') // _BYTES_PER_SECOND + waits
        share = min(left, max(left / _SHARE_OF_TRY, _TRY_MIN) + more)
        current = self._current
        open_connections = self._open_connections()
        connection = open_connections.pop(current, None) or self._connection(current)
        # An idle connection that is readable was closed, or has bytes that answer no request.
        if connection.sock is not None and _is_readable(connection.sock):
            connection.close()
        # With one gateway, time is held back only in case a kept connection was dropped without a reset.
        is_quick = self._latency * _LATENCY_MARGIN < share and not _UNBOUNDED_WORK.match(f'{method} {path}')
        connection.timeout = share if len(self._urls) > 1 or (connection.sock is not None and is_quick) else left
        is_sent = False
        began = time.monotonic()
        try:
            if connection.sock is None:
                connection.connect()
            else:
                connection.sock.settimeout(connection.timeout)
            is_sent = True
            response = self._send(connection, method, path, headers, body)
            answer = response.read()
        except (OSError, http.client.HTTPException) as cause:
            connection.close()
            self._failed(current)
            raise _network_error(self._urls[current].netloc, cause, is_sent and 'idempotency-key' in headers) from cause
        if waits == 0:
            self._latency = time.monotonic() - began
        open_connections[current] = connection
        if response.status < 300:
            if self._store is not None:
                self._store.served()
            return response, answer
        error = self._refusal(current, response, answer, 'idempotency-key' in headers)
        if error.retryable:
            self._failed(current)
        raise error

    def stream(
        self, path: str, token: Token, silence: float, connected: Callable[[http.client.HTTPConnection], None]
    ) -> http.client.HTTPResponse:
        """`connected` gets the connection before the request is sent, so that the wait for the answer can be interrupted."""
        headers = {'accept': 'text/event-stream', **self._store_header(silence), **authorization(token)}
        current = self._current
        connection = self._connection(current)
        connection.timeout = silence
        try:
            connection.connect()
            connected(connection)
            response = self._send(connection, 'GET', path, headers, None)
            if response.status < 300 and response.getheader('content-type', '').startswith('text/event-stream'):
                return response
            error = self._refusal(current, response, response.read(), False)
        except (OSError, http.client.HTTPException) as cause:
            error = _network_error(self._urls[current].netloc, cause, False)
        connection.close()
        self._failed(current)
        raise error

    def _store_header(self, call_time: float) -> dict[str, str]:
        return {} if self._store is None else {STORE_ID_HEADER: self._store.header(self._ask_store, call_time)}

    def _ask_store(self, gateway: int, timeout: float) -> Optional[str]:
        with closing(self._connection(gateway)) as connection, suppress(OSError, http.client.HTTPException):
            connection.timeout = timeout
            connection.request('GET', '/livez')
            with connection.getresponse() as response:
                return response.getheader(STORE_ID_HEADER)
        return None

    def _refusal(self, current: int, response: http.client.HTTPResponse, answer: bytes, writes: bool) -> KvError:
        error = error_of(response, answer, writes)
        if error.code != 'WRONG_STORE' or self._store is None:
            return error
        learned = KvError('UNAVAILABLE', f'the store of {self._urls[current].netloc} was not known yet', True)
        return self._store.refused(current, json.loads(answer)['store_ids']) or learned

    def _open_connections(self) -> dict[int, http.client.HTTPConnection]:
        own = self._own
        if getattr(own, 'pid', None) != os.getpid():
            # A forked process inherits the sockets of its parent, and would read answers that are meant for others.
            for inherited in getattr(own, 'connections', {}).values():
                inherited.close()
            own.pid, own.connections = os.getpid(), {}
        connections: dict[int, http.client.HTTPConnection] = own.connections
        return connections

    def _connection(self, current: int) -> http.client.HTTPConnection:
        url = self._urls[current]
        if url.scheme == 'https':
            return http.client.HTTPSConnection(url.netloc, context=self._tls)
        return http.client.HTTPConnection(url.netloc)

    def _send(
        self,
        connection: http.client.HTTPConnection,
        method: str,
        path: str,
        headers: dict[str, Any],
        body: Optional[bytes],
    ) -> http.client.HTTPResponse:
        connection.request(method, f'/api/v1{path}', body, headers)
        return connection.getresponse()

    def _failed(self, current: int) -> None:
        if self._current == current:
            self._current = (current + 1) % len(self._urls)


def _is_readable(sock: socket.socket) -> bool:
    if isinstance(sock, ssl.SSLSocket) and sock.pending() > 0:
        return True
    # Windows has no `poll`, and elsewhere `select` refuses high descriptors.
    if not hasattr(select, 'poll'):
        return bool(select.select([sock], [], [], 0)[0])
    poll = select.poll()
    poll.register(sock, select.POLLIN)
    return bool(poll.poll(0))


def _network_error(address: str, cause: Exception, may_be_applied: bool) -> KvError:
    if isinstance(cause, ssl.SSLError) and _CLIENT_CERTIFICATE_ALERT.search(str(cause)):
        error = KvError('UNAUTHENTICATED', f'{address} needs a client certificate that it trusts ({cause})')
        error.reason = 'client-certificate'
        return error
    code = 'COMMIT_UNKNOWN' if may_be_applied else 'UNAVAILABLE'
    return KvError(code, f'no answer from {address} ({cause})', not may_be_applied)


def _url_of(address: Any) -> SplitResult:
    text = check_text('an address', address)
    with suppress(ValueError):
        url = urlsplit(text if '://' in text else f'http://{text}')
        if url.username is not None:
            raise invalid("an address has a username: pass it as user=('name', 'password')")
        is_origin = url.path.rstrip('/') in ('', '/api/v1') and not url.query and not url.fragment
        if url.scheme in ('http', 'https') and url.hostname and url.port != 0 and is_origin:
            return url
    shown = 'a URL with credentials or a query' if set(str(text)) & set('@?#') else repr(text)
    raise invalid(f'{shown} is not the address of a gateway: write http://HOST:PORT or https://HOST:PORT, several as a list')


def basic_credentials(user: Any) -> str:
    is_pair = isinstance(user, (tuple, list)) and len(user) == 2 and all(isinstance(each, str) for each in user)
    if not is_pair or user[0] == '' or ':' in user[0]:
        raise invalid("user must be ('name', 'password'), with a name that is not empty and has no colon")
    return 'Basic ' + base64.b64encode(':'.join(user).encode()).decode()


def authorization(token: Any) -> dict[str, str]:
    """The header for a token. An empty one is that of an environment variable that is not set."""
    try:
        token = token() if callable(token) else token
    except (OSError, http.client.HTTPException) as cause:
        raise KvError('UNAVAILABLE', f'the token function failed ({cause})', True) from cause
    if token is None or check_text('the token', token) == '':
        return {}
    if not re.fullmatch('[ -~]+', token):
        raise invalid('the token has a line break or another character that is not printable ASCII: strip() what a file holds')
    # A token has no spaces.
    return {'authorization': token if token.startswith('Basic ') else f'Bearer {token}'}
