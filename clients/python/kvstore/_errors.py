"""The one exception of the client."""

from __future__ import annotations

import re
from typing import Any, Optional, Sequence


class KvError(Exception):
    """`code` is of the store's table of errors, such as 'CONDITION_FAILED'."""

    # The key of a batch item that failed, or of a value that is marked as JSON and is not.
    key: Optional[str] = None
    # The bytes of such a value.
    data: Optional[bytes] = None
    # With UNIQUE_VIOLATION: the name of the index.
    index: Optional[str] = None
    # The cause, if the code has several. CONDITION_FAILED has 'mismatch' if a condition does not hold.
    reason: Optional[str] = None
    # With COMMIT_UNKNOWN: the primary has changed since the first try, so no retry can find out.
    promoted = False
    # From `put_many` and `delete_many`: the keys that were written or deleted, and those that may have been.
    done: Sequence[str] = ()
    unknown: Sequence[str] = ()
    # Whether a proxy has answered in place of the store.
    _is_foreign = False
    # The Retry-After of the answer, in seconds.
    _retry_after = 0.0

    def __init__(self, code: str, message: str, retryable: bool = False):
        super().__init__(f'{code}: {message}')
        self.code = code
        self.retryable = retryable
        self._message = message

    def __reduce__(self) -> tuple[Any, ...]:
        # Without it a `multiprocessing.Pool` hangs when a worker raises the error.
        return type(self), (self.code, self._message, self.retryable), self.__dict__


def detail_of(error: KvError) -> str:
    """The message without "nothing was changed", which is true of one request but not of those before it."""
    return re.sub(r'(?i)(^|[.,:;] (and |so )?)nothing was (changed|written)', '', error._message).lstrip('.,: ')


def cause_of(error: BaseException) -> str:
    return f'{error.code}: {detail_of(error)}' if isinstance(error, KvError) else repr(error)


def commit_unknown(last: BaseException, first: Optional[KvError] = None) -> KvError:
    """The error of a write whose last attempt ended with `last`. `first` is an earlier attempt that may have been applied."""
    why = '' if first is None else f' ({first._message})'
    return KvError('COMMIT_UNKNOWN', f'the write may have been applied{why}. The last attempt failed with: {cause_of(last)}')


def as_kv_error(error: Exception) -> KvError:
    """Wraps another exception, such as that of a token function."""
    if isinstance(error, KvError):
        return error
    wrapped = KvError('UNAVAILABLE', cause_of(error))
    wrapped.__cause__ = error
    return wrapped


def invalid(message: str) -> KvError:
    return KvError('INVALID_ARGUMENT', message)
