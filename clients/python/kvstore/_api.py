"""The REST API for one namespace. Each write has an idempotency key, so that a retry does not apply it again."""

from __future__ import annotations

import base64
import http.client
import json
import math
import time
import uuid
from dataclasses import dataclass
from typing import Any, Mapping, Optional
from urllib.parse import quote, urlencode

from ._entry import Entry, parse_entry
from ._errors import KvError
from ._gateways import Gateways

# The result of a batch item has only a code. These are worth a retry.
_TRANSIENT = {'RATE_LIMITED', 'OVERLOADED', 'NO_LEADER', 'NOT_PRIMARY', 'UNAVAILABLE', 'DEADLINE_EXCEEDED', 'COMMIT_UNKNOWN'}
_BATCH_PAUSE = 0.1


@dataclass(frozen=True)
class Api:
    gateways: Gateways
    namespace: str
    timeout: float

    def call(
        self,
        method: str,
        path: str,
        query: Optional[Mapping[str, Any]] = None,
        *,
        headers: Optional[Mapping[str, str]] = None,
        data: Optional[bytes] = None,
    ) -> Any:
        """A request with its parameters in the URL. Those that are None are left out, also `namespace`."""
        once = {} if method in ('GET', 'POST') else self._idempotency_key()
        return json.loads(self._ask(method, path, query or {}, {**(headers or {}), **once}, data)[1] or b'{}')

    def post(self, path: str, fields: Mapping[str, Any], *, once: bool = False, waits: float = 0) -> Any:
        """A request with its parameters in a JSON body. `once`: it is a write that must not be applied twice."""
        return self._post(path, fields, self._idempotency_key() if once else {}, self.timeout, waits)

    def batch(self, operation: str, fields: Mapping[str, Any]) -> list[dict[str, Any]]:
        """The results of the items. The whole batch is retried while one of them may still succeed."""
        once = {} if operation == 'get' else self._idempotency_key()
        began = time.monotonic()
        ends_at = began + self.timeout
        unknown_since = None
        while True:
            left = ends_at - time.monotonic()
            results: list[dict[str, Any]] = self._post(f'/batch/{operation}', fields, once, left, 0, unknown_since)['results']
            if time.monotonic() + 2 * _BATCH_PAUSE >= ends_at or all(each.get('code') not in _TRANSIENT for each in results):
                return results
            unknown_since = began if once else None
            time.sleep(_BATCH_PAUSE)

    def complete(self, stored: dict[str, Any]) -> Entry:
        """The entry with its value. A large one, which the answer left out, is read in exactly this version."""
        return parse_entry(stored, self.value_bytes(stored) if 'omitted_bytes' in stored else None)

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
                response, data = self._ask('GET', f"/keys/{escape(stored['key'])}", {'revision': revision}, coding, None)
            except KvError as error:
                if revision is None and error.code == 'KEY_NOT_FOUND':
                    continue
                raise
            if response.getheader('etag') == f'"{wanted}"':
                return data
        raise KvError('REVISION_COMPACTED', f"the value of {stored['key']!r} is no longer kept")

    def _post(
        self,
        path: str,
        fields: Mapping[str, Any],
        headers: dict[str, str],
        timeout: float,
        waits: float,
        unknown_since: Optional[float] = None,
    ) -> Any:
        body = json.dumps(_given({'namespace': self.namespace, **fields})).encode()
        headers = {'content-type': 'application/json', **headers}
        return json.loads(self.gateways.ask('POST', path, headers, body, timeout, waits, unknown_since)[1])

    def _ask(
        self, method: str, path: str, query: Mapping[str, Any], headers: dict[str, str], data: Optional[bytes]
    ) -> tuple[http.client.HTTPResponse, bytes]:
        parameters = urlencode(_given({'namespace': self.namespace, **query}), doseq=True)
        return self.gateways.ask(method, f'{path}?{parameters}', headers, data, self.timeout)

    def _idempotency_key(self) -> dict[str, str]:
        """Says how long the store has to remember it: longer than the call is retried."""
        minutes = min(max(math.ceil(self.timeout / 60) + 1, 10), 24 * 60)
        return {'idempotency-key': f'{uuid.uuid4().hex};ttl={minutes}m'}


def escape(key: str) -> str:
    """A key as a part of a path."""
    return quote(key, safe='')


def _given(fields: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}
