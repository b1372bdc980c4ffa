"""Writes rows as keys, in batches and at least once.

Invariant: a task succeeds only if the store has acknowledged each of its rows. The status 200 of a batch does not say that.
"""

from __future__ import annotations

from typing import Any, Iterator

from pyspark.sql.datasource import DataSourceWriter, WriterCommitMessage
from pyspark.sql.types import Row, StructType

from .._batch import run_batch
from .._bulk_write import batches
from .._checks import NOT_GIVEN
from .._client import KvClient, put_alone
from .._entry import SMALL_MAX, encode_value, put_fields, value_fields
from .._errors import KvError, detail_of, invalid
from ._options import Options

_TYPES = {
    'key': ('string',),
    'value': ('string', 'binary'),
    'content_type': ('string',),
    'content_encoding': ('string',),
    'tags': ('map<string,string>',),
    'ttl': ('int', 'bigint'),
}


class Writer(DataSourceWriter):
    def __init__(self, options: Options, schema: StructType):
        _check_columns(schema)
        self._options = options

    def write(self, iterator: Iterator[Row]) -> WriterCommitMessage:
        with self._options.connect() as kv:
            try:
                for batch in batches(_batch_items(kv, iterator)):
                    for outcome in run_batch(kv._api, 'put', batch, {}):
                        if isinstance(outcome, KvError):
                            raise outcome
            except KvError as error:
                # Only the message reaches the driver.
                row = '' if error.key is None else f'the row with the key {error.key!r}: '
                raise KvError(error.code, f'{row}{detail_of(error)} (other rows may have been written)') from None
        return WriterCommitMessage()


def _check_columns(schema: StructType) -> None:
    for column in schema:
        name, kind = column.name, column.dataType.simpleString()
        if name not in _TYPES:
            raise invalid(f"the column {name!r} cannot be written: select only of {', '.join(_TYPES)}")
        if kind not in _TYPES[name]:
            raise invalid(f"the column {name} is {kind}: cast it to {' or '.join(_TYPES[name])}")
        if schema.names.count(name) > 1:
            raise invalid(f'several columns are named {name}: select one')
    if not {'key', 'value'} <= set(schema.names):
        raise invalid('a write needs the columns key and value')


def _batch_items(kv: KvClient, rows: Iterator[Row]) -> Iterator[dict[str, Any]]:
    """A value that is too large for a batch is written here."""
    for row in rows:
        key, value, kind, coding, tags, ttl = map(row.asDict().get, _TYPES)
        try:
            if key is None or value is None:
                raise invalid('key and value must not be null: filter such rows out')
            if ttl == 0:
                raise invalid('ttl is 0: use null for a key that does not expire')
            if isinstance(value, str):
                # As bytes, so that the text of to_json() is not encoded as JSON again.
                value, kind = value.encode(), kind or 'text/plain'
            data, kind = encode_value(value, kind)
            if len(data) > SMALL_MAX:
                headers = {'content-type': kind, **({'content-encoding': coding} if coding else {})}
                put_alone(kv._api, key, data, headers, ttl, tags, NOT_GIVEN, None)
            else:
                fields = {**value_fields(data), **put_fields(ttl, tags, None)}
                yield {'key': key, 'content_type': kind, 'content_encoding': coding or '', **fields}
        except KvError as error:
            error.key = key
            raise
