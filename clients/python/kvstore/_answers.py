"""Turns HTTP answers into errors. A foreign answer is one that does not come from the store, but from a proxy."""

from __future__ import annotations

import json
import re
import time
from contextlib import suppress
from email.utils import parsedate_to_datetime
from http import HTTPStatus
from http.client import HTTPResponse
from typing import Any, Mapping, Optional

from ._errors import KvError

RELEASE = '0.8.0'

# Each answer that this client asks for has one of these members.
_PROOFS = {'revision': int, 'mod_revision': int, 'lease': int, 'changes': list}
_RETRYABLE_REFUSALS = (HTTPStatus.REQUEST_TIMEOUT, HTTPStatus.TOO_MANY_REQUESTS)


def error_of(response: HTTPResponse, body: bytes, writes: bool) -> KvError:
    error = _store_error(response, body) or foreign_error(response, writes)
    error._retry_after = _seconds_until(response.getheader('retry-after', ''))
    return error


def parse_answer(body: bytes) -> Any:
    """Raises `ValueError` for the page of a login proxy or of another server, which has none of the store's members."""
    answer = json.loads(body)
    if isinstance(answer, dict) and any(type(answer.get(name)) is kind for name, kind in _PROOFS.items()):
        return answer
    raise ValueError('the answer is not of the store')


def foreign_error(response: HTTPResponse, writes: bool) -> KvError:
    status = response.status
    message = f'an answer {status} that is not of the store'
    if 300 <= status < 400:
        # The query of a login page may hold secrets.
        target = re.split('[?#]', response.getheader('location', 'another address'))[0]
        message += f', but a redirect to {target}: use the address of the gateway itself, or log in at its proxy'
    is_refusal = 300 <= status < 500
    if writes and not is_refusal:
        # The proxy may have passed the request on, and lost the answer.
        error = KvError('COMMIT_UNKNOWN', message)
    else:
        error = KvError('UNAVAILABLE', message, status >= 500 or status in _RETRYABLE_REFUSALS)
    error._is_foreign = True
    return error


def _store_error(response: HTTPResponse, body: bytes) -> Optional[KvError]:
    if not response.getheader('content-type', '').startswith('application/problem+json'):
        return None
    try:
        problem = json.loads(body)
        error = KvError(problem['code'], problem['detail'] + _upgrade_hint(response, problem), problem['retryable'])
    except (ValueError, KeyError, TypeError):
        return None
    error.promoted = problem.get('promoted') is True
    error.index, error.reason = problem.get('index'), problem.get('reason')
    return error


def _upgrade_hint(response: HTTPResponse, problem: Mapping[str, Any]) -> str:
    """A client needs a gateway of its own release or a later one. An older one refuses whatever it does not know."""
    is_unknown = problem['code'] in ('INVALID_ARGUMENT', 'ROUTE_NOT_FOUND', 'METHOD_NOT_ALLOWED')
    lacks_reason = problem['code'] == 'CONDITION_FAILED' and 'reason' not in problem
    if (is_unknown or lacks_reason) and _numbers(response.getheader('kv-release', '')) < _numbers(RELEASE):
        return f' The gateway is older than this client ({RELEASE}). If the call is valid, upgrade the gateway.'
    return ''


def _numbers(release: str) -> list[int]:
    return [int(number) for number in re.findall(r'\d+', release)]


def _seconds_until(retry_after: str) -> float:
    if retry_after.isdecimal():
        return float(retry_after)
    with suppress(TypeError, ValueError):
        return max(parsedate_to_datetime(retry_after).timestamp() - time.time(), 0)
    return 0
