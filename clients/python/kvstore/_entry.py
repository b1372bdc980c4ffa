"""Entries, and how values are encoded. The content type that is stored with a value says how it is decoded."""

from __future__ import annotations

import base64
import re
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Mapping, Optional

from ._checks import check_count, check_tags, check_text
from ._errors import KvError, invalid
from ._json import from_json, to_json

# Larger values are sent and read by themselves.
SMALL_MAX = 320 * 1024
# What the store accepts for an addition.
INTEGER_MAX = 2**53 - 1
_BYTES = 'application/octet-stream'
_JSON_TYPES = re.compile(r'application/([^;\s]+\+)?json\s*(;|$)', re.IGNORECASE)
_BYTES_TYPES = re.compile(r'application/octet-stream\s*(;|$)|$', re.IGNORECASE)
_BYTES_LIKE = (bytes, bytearray, memoryview)


@dataclass(frozen=True)
class Entry:
    key: str
    # As it was put: a text, bytes, or what JSON holds. None if `omitted` is set. Reading it raises a `KvError` if the value is
    # marked as JSON and cannot be parsed.
    value: Any
    # Of the last write: `if_revision` compares it.
    revision: int
    # Counts the writes of the key since it was made.
    version: int
    expires_at: Optional[datetime] = None
    tags: dict[str, str] = field(default_factory=dict[str, Any])
    # Only of a watch: the size of a large value that was replaced, and dropped from history, before it could be read.
    omitted: int = 0
    # The revision decides what these are, so comparisons leave them out.
    content_type: str = field(default='', compare=False)
    # 'gzip', 'br' or 'zstd': the value is compressed with it.
    content_encoding: Optional[str] = field(default=None, compare=False)
    create_revision: int = field(default=0, compare=False)
    created_at: Optional[datetime] = field(default=None, compare=False)
    updated_at: Optional[datetime] = field(default=None, compare=False)
    # The id of the lease that the key expires with.
    lease: Optional[int] = field(default=None, compare=False)
    # Only in a history: 'delete' or 'expire' if the key was removed at this revision. Its value is None then.
    removed: Optional[str] = field(default=None, compare=False)
    # Only in a history: the caller that wrote, or the store's own work in parentheses, such as '(expiry)'. None without a login,
    # or if the reader may not see it.
    author: Optional[str] = field(default=None, compare=False)
    # Only in a history: the message of the write, if it had one.
    message: Optional[str] = field(default=None, compare=False)


class _InvalidJsonEntry(Entry):
    """Fails only where its value is used, so that a listing or a watch can continue. It is created with the error as its value."""

    _error: KvError

    @property
    def value(self) -> Any:
        raise self._error.with_traceback(None)

    @value.setter
    def value(self, error: KvError) -> None:
        self.__dict__['_error'] = error

    def __repr__(self) -> str:
        return f'Entry(key={self.key!r}, value=<invalid JSON>, revision={self.revision}, version={self.version})'


def encode_value(value: Any, content_type: Optional[str] = None) -> tuple[bytes, str]:
    """The bytes and their content type."""
    if content_type is not None and not re.fullmatch('[ -~]+', check_text('content_type', content_type)):
        raise invalid(f'content_type must be printable ASCII, such as "text/csv", not {content_type!r}')
    if isinstance(value, _BYTES_LIKE):
        return bytes(value), content_type or _BYTES
    if isinstance(value, str) and kind_of(content_type or '') != 'json':
        return value.encode(), content_type or 'text/plain'
    try:
        return to_json(value).encode(), content_type or 'application/json'
    except ValueError as cause:
        raise invalid(f'the value cannot be written as JSON: {cause}') from cause


def value_fields(data: bytes) -> dict[str, str]:
    """Bytes as the store's JSON has them."""
    try:
        return {'value': data.decode()}
    except UnicodeDecodeError:
        return {'value': base64.b64encode(data).decode(), 'encoding': 'base64'}


def put_fields(ttl: Any, tags: Optional[Mapping[str, str]], lease: Optional[int]) -> dict[str, Any]:
    """The options of a put as the store's JSON has them."""
    if lease is not None and not check_count('lease', lease):
        raise invalid('lease must be the id of a lease, not 0')
    fields = {'ttl_seconds': check_count('ttl', ttl), 'tags': check_tags(tags), 'lease': check_count('lease', lease)}
    return {name: value for name, value in fields.items() if value}


def kept_format(entry: Entry, value: Any) -> tuple[Optional[str], Optional[str]]:
    """The content type and encoding of the entry, as far as `value` is read back correctly with them."""
    stored_type = entry.content_type or _BYTES
    kind = kind_of(stored_type)
    if isinstance(value, _BYTES_LIKE):
        return (stored_type if entry.content_encoding or kind != 'json' else None), entry.content_encoding
    if is_integer_text(value) and type(entry.value) is int:
        # Digits that replace a counter are stored as text, because `increment` refuses a JSON string.
        return None, None
    return (stored_type if kind == 'json' or (kind == 'text' and isinstance(value, str)) else None), None


def is_integer_text(value: Any) -> bool:
    """Whether the store can add to this text."""
    return isinstance(value, str) and re.fullmatch('-?[0-9]{1,16}', value) is not None and abs(int(value)) <= INTEGER_MAX


def kind_of(content_type: str) -> str:
    """'json', 'text' or 'bytes', for an uncompressed UTF-8 value. All clients follow the table in docs/reference/values.md."""
    if _JSON_TYPES.match(content_type):
        return 'json'
    return 'bytes' if _BYTES_TYPES.match(content_type) else 'text'


def _decoded(stored: dict[str, Any], data: Optional[bytes]) -> Any:
    """The value, or a `KvError` that says why it cannot be read."""
    text = stored.get('value', '')
    kind = 'bytes' if stored.get('content_encoding') else kind_of(stored.get('content_type', ''))
    if data is not None:
        try:
            text = data.decode()
        except UnicodeDecodeError:
            return data
    elif stored.get('encoding') == 'base64':
        return base64.b64decode(text)
    if kind == 'json':
        try:
            # The store's schemas and indexes skip a byte-order mark too.
            return from_json(text[1:] if text.startswith('\ufeff') else text)
        except (ValueError, RecursionError) as cause:
            error = invalid(f"the value of {stored['key']!r} is marked as JSON, but cannot be parsed: {cause}")
            error.key, error.data = stored['key'], text.encode()
            return error
    return text.encode() if kind == 'bytes' else text


def parse_entry(stored: dict[str, Any], data: Optional[bytes] = None) -> Entry:
    """`data` is a large value, which the answer does not have."""
    omitted = stored.get('omitted_bytes', 0) if data is None else 0
    value = None if omitted or 'removed' in stored else _decoded(stored, data)
    return (_InvalidJsonEntry if isinstance(value, KvError) else Entry)(
        key=stored['key'],
        value=value,
        revision=stored['mod_revision'],
        version=stored.get('version', 0),
        expires_at=parse_time(stored.get('expires_at')),
        tags=stored.get('tags', {}),
        omitted=omitted,
        content_type=stored.get('content_type', ''),
        content_encoding=stored.get('content_encoding') or None,
        create_revision=stored.get('create_revision', 0),
        created_at=parse_time(stored.get('created_at')),
        updated_at=parse_time(stored.get('updated_at')),
        lease=stored.get('lease'),
        removed=stored.get('removed'),
        author=stored.get('author'),
        message=stored.get('message'),
    )


def parse_time(text: Optional[str]) -> Optional[datetime]:
    return datetime.fromisoformat(text.replace('Z', '+00:00')) if text else None
