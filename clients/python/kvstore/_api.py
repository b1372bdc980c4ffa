"""The REST API for one namespace. Each write has an idempotency key, so that a retry does not apply it again."""

from __future__ import annotations

import base64
import http.client
import json
import math
import uuid
from dataclasses import dataclass, replace
from typing import Any, Callable, Mapping, Optional
from urllib.parse import quote, urlencode

from ._answers import parse_answer
from ._checks import check_message
from ._entry import Entry, parse_entry
from ._errors import KvError
from ._gateways import Gateways, Token
from ._retries import Retries


@dataclass(frozen=True, repr=False)
class Api:
    gateways: Gateways
    namespace: str
    timeout: float
    token: Token
    # Whether a request waits for a rate limit beyond its timeout.
    waits_for_limit: bool = False
    # Whether large values are fetched with `eventual`, as a standby requires. Their version is checked either way.
    reads_copy: bool = False
    # Sent with each write.
    message: Optional[str] = None

    def retries(self) -> Retries:
        return Retries(self.timeout, self.waits_for_limit)

    def call(
        self,
        method: str,
        path: str,
        query: Optional[Mapping[str, Any]] = None,
        *,
        headers: Optional[Mapping[str, str]] = None,
        data: Optional[bytes] = None,
        read: Callable[[bytes], Any] = parse_answer,
    ) -> Any:
        """A request with its parameters in the URL. Those that are None are left out, also `namespace`."""
        once = {} if method in ('GET', 'POST') else self._idempotency_key()
        query = {**(query or {}), 'message': self.message if once else None}
        return self._ask(method, path, query, {**(headers or {}), **once}, data, read)[1]

    def post(
        self,
        path: str,
        fields: Mapping[str, Any],
        *,
        once: bool = False,
        waits: float = 0,
        retries: Optional[Retries] = None,
        read: Callable[[bytes], Any] = parse_answer,
    ) -> Any:
        """A request with its parameters in a JSON body. `once`: it is a write that must not be applied twice."""
        body = json.dumps(_given({'namespace': self.namespace, 'message': self.message if once else None, **fields})).encode()
        headers = {'content-type': 'application/json', **(self._idempotency_key() if once else {})}
        return self.gateways.ask('POST', path, headers, body, self.token, retries or self.retries(), read, waits)[1]

    def with_message(self, message: Optional[str]) -> Api:
        return self if message is None else replace(self, message=check_message(message))

    def for_read(self, consistency: Optional[str], revision: Optional[int] = None) -> Api:
        return replace(self, reads_copy=True) if consistency == 'eventual' or revision is not None else self

    def complete(self, stored: dict[str, Any], read_at: Optional[int] = None) -> Entry:
        """The entry with its value. A large one, which the answer left out, is read in exactly this version."""
        return parse_entry(stored, self.value_bytes(stored, read_at) if 'omitted_bytes' in stored else None)

    def value_bytes(self, stored: dict[str, Any], read_at: Optional[int] = None) -> bytes:
        """The value of an entry or a change as it is stored. `read_at` is the revision of its listing, if that is known."""
        if 'omitted_bytes' not in stored:
            text: str = stored.get('value', '')
            return base64.b64decode(text) if stored.get('encoding') == 'base64' else text.encode()
        wanted = stored['mod_revision']
        coding = {'accept-encoding': stored.get('content_encoding') or 'identity'}
        # Why the present first: history may begin after a version that is still the newest one.
        for revision in (None, read_at or wanted):
            try:
                query = {'revision': revision, 'consistency': 'eventual' if self.reads_copy else None}
                response, data = self._ask('GET', f"/keys/{escape(stored['key'])}", query, coding, None, bytes)
            except KvError as error:
                if revision is None and error.code == 'KEY_NOT_FOUND':
                    continue
                raise
            # A proxy that compresses answers makes the ETag weak.
            if response.getheader('etag', '').removeprefix('W/') == f'"{wanted}"':
                return bytes(data)
        raise KvError('REVISION_COMPACTED', f"the value of {stored['key']!r} is no longer kept")

    def _ask(
        self,
        method: str,
        path: str,
        query: Mapping[str, Any],
        headers: dict[str, str],
        data: Optional[bytes],
        read: Callable[[bytes], Any],
    ) -> tuple[http.client.HTTPResponse, Any]:
        parameters = urlencode(_given({'namespace': self.namespace, **query}), doseq=True)
        return self.gateways.ask(method, f'{path}?{parameters}', headers, data, self.token, self.retries(), read)

    def _idempotency_key(self) -> dict[str, str]:
        """Says how long the store has to remember it: longer than the call is retried."""
        minutes = min(max(math.ceil(self.timeout / 60) + 1, 10), 24 * 60)
        return {'idempotency-key': f'{uuid.uuid4().hex};ttl={minutes}m'}


def escape(key: str) -> str:
    """A key as a part of a path."""
    return quote(key, safe='')


def _given(fields: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}
