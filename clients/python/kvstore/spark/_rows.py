"""Entries and changes as rows. Spark asks for the columns before it says whether it streams, so both have the same."""

from __future__ import annotations

from typing import Any, Iterable, Iterator, Optional

import pyarrow
from pyspark.sql.pandas.types import to_arrow_schema
from pyspark.sql.types import BinaryType, LongType, MapType, StringType, StructType, TimestampType

from .._api import Api
from .._entry import parse_time
from .._errors import invalid

SCHEMA = (
    StructType()
    .add('key', StringType())
    .add('value', BinaryType())
    .add('content_type', StringType())
    .add('content_encoding', StringType())
    .add('tags', MapType(StringType(), StringType()))
    .add('revision', LongType())
    .add('expires_at', TimestampType())
    .add('removed', StringType())
)
Row = dict[str, Any]

_BATCH_ROWS_MAX = 5000
_BATCH_BYTES_MAX = 8 * 1024 * 1024


def check_schema(schema: StructType) -> None:
    if schema.simpleString() != SCHEMA.simpleString():
        raise invalid('the columns are fixed: leave schema() out, and use select() or from_json()')


def to_row(api: Api, stored: dict[str, Any], read_at: Optional[int] = None) -> Row:
    if stored.get('type', 'put') != 'put':
        return {'key': stored['key'], 'revision': stored['mod_revision'], 'removed': stored['type']}
    return {
        'key': stored['key'],
        'value': api.value_bytes(stored, read_at),
        'content_type': stored.get('content_type') or None,
        'content_encoding': stored.get('content_encoding') or None,
        'tags': list(stored.get('tags', {}).items()),
        'revision': stored['mod_revision'],
        'expires_at': parse_time(stored.get('expires_at')),
    }


def record_batches(rows: Iterable[Row]) -> Iterator[pyarrow.RecordBatch]:
    """Why not single rows: Spark would collect 10,000 of them whatever their size, and a value may have 16 MiB."""
    schema = to_arrow_schema(SCHEMA)
    batch: list[Row] = []
    size = 0
    for row in rows:
        batch.append(row)
        size += len(row.get('value', b''))
        if len(batch) == _BATCH_ROWS_MAX or size >= _BATCH_BYTES_MAX:
            yield pyarrow.RecordBatch.from_pylist(batch, schema)
            batch, size = [], 0
    if batch:
        yield pyarrow.RecordBatch.from_pylist(batch, schema)
