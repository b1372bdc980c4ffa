"""Decides when a request is sent again, and which error ends it.

Invariant: after a try that may have been applied, only an outcome that the idempotency key remembers is final. Any other
error says nothing about that try, so the request ends as COMMIT_UNKNOWN.
"""

from __future__ import annotations

import math
import time
from typing import Optional

from ._backoff import backoff
from ._errors import KvError, commit_unknown

REMEMBERED = {'CONDITION_FAILED', 'KEY_NOT_FOUND', 'LEASE_NOT_FOUND', 'UNIQUE_VIOLATION', 'IDEMPOTENCY_CONFLICT'}

_PAUSE_MIN = 0.01
_PAUSE_MAX = 0.5
# How often one request waits for a rate limit outside its timeout.
_LIMIT_WAITS_MAX = 10


class Retries:
    """The tries of one request. With `waits_for_limit`, waiting for a rate limit of the store does not use up the timeout."""

    def __init__(self, timeout: float, waits_for_limit: bool = False):
        self.ends_at = time.monotonic() + timeout
        # The first error of each code, in order.
        self.errors: dict[str, KvError] = {}
        self._unknown_since: Optional[float] = None
        self._tried_at = 0.0
        self._pauses = backoff(_PAUSE_MIN, _PAUSE_MAX)
        self._limit_waits = _LIMIT_WAITS_MAX if waits_for_limit else 0
        # By gateway: when its Retry-After is over.
        self._not_before: dict[int, float] = {}

    @property
    def left(self) -> float:
        return max(self.ends_at - time.monotonic(), 0.001)

    def begin_try(self) -> dict[str, str]:
        """Returns the header with the age of the first try that may have been applied.

        Regions do not share idempotency keys, so one that was promoted since then refuses the write.
        """
        self._tried_at = time.monotonic()
        if self._unknown_since is None:
            return {}
        return {'kv-retry-age': str(math.ceil((self._tried_at - self._unknown_since) * 1000))}

    def mark_unknown(self) -> None:
        """Records that the last try may have been applied."""
        if self._unknown_since is None:
            self._unknown_since = self._tried_at

    def wait(self, error: KvError, gateway: int, next_gateway: int) -> bool:
        """Records the error, and sleeps until the next try. False if there is none."""
        self.errors.setdefault(error.code, error)
        if error.code == 'COMMIT_UNKNOWN':
            self.mark_unknown()
        if error.promoted or not (error.retryable or error.code == 'COMMIT_UNKNOWN'):
            return False
        now = time.monotonic()
        self._not_before[gateway] = now + self._requested_delay(error)
        pause = max(next(self._pauses), self._not_before.get(next_gateway, now) - now)
        if now + pause >= self.ends_at:
            return False
        time.sleep(pause)
        return True

    def final_error(self, last: Exception) -> Exception:
        """`last` ended the last try. It may be an exception of the token function."""
        if unknown := self.errors.get('COMMIT_UNKNOWN'):
            if isinstance(last, KvError) and (last is unknown or last.promoted or last.code in REMEMBERED):
                return last
            error = commit_unknown(last, unknown)
        elif not isinstance(last, KvError) or not last.retryable:
            return last
        elif last.code == 'UNAVAILABLE' and 'WRONG_STORE' in self.errors:
            # A gateway that is down must not hide why another one is not used.
            return self.errors['WRONG_STORE']
        else:
            # The last try has little time, and its timeout must not hide the cause.
            first = next(iter(self.errors.values()))
            if last.code == 'WRONG_STORE' or str(first) == str(last):
                return last
            error = KvError(last.code, f'{last._message}. The first attempt failed with: {first}', True)
        error.__cause__ = last
        return error

    def _requested_delay(self, error: KvError) -> float:
        if error._is_foreign:
            return error._retry_after
        if error.code != 'RATE_LIMITED':
            # For an outage the store always names a second, which would delay a failover.
            return 0
        # An idempotency key outlives the timeout, but not any wait.
        if self._limit_waits > 0 and self._unknown_since is None:
            self._limit_waits -= 1
            self.ends_at += error._retry_after
        # The store rounds up to whole seconds, and a short lease has none to spare.
        return error._retry_after - 1
