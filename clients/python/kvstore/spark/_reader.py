"""Reads the keys of a prefix in parallel.

Invariant: the partitions are disjoint, cover the prefix, and name one revision. So a retry reads the same rows, or fails with
REVISION_COMPACTED. It never continues in the present.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Iterator, Optional

import pyarrow
from pyspark.sql.datasource import DataSourceReader, InputPartition

from .._api import Api
from .._checks import check_range
from .._listing import Listing
from ._options import Options
from ._rows import Row, record_batches, to_row


class Reader(DataSourceReader):
    """It has no `pushFilters`: with one, every query fails unless the session enables pushdown."""

    def __init__(self, options: Options):
        self._options = options

    def partitions(self) -> list[KeyRange]:
        return key_ranges(self._options, self._options.revision)

    def read(self, partition: Any) -> Iterator[pyarrow.RecordBatch]:
        # Spark makes an empty list of partitions into one that is None.
        if partition is not None:
            with self._options.connect() as kv:
                yield from record_batches(partition.rows(kv._api, self._options.prefix))


@dataclass
class KeyRange(InputPartition):
    revision: int
    start: Optional[str]
    end: Optional[str]

    def rows(self, api: Api, prefix: str) -> Iterator[Row]:
        query = {**check_range(prefix, self.start, self.end), 'revision': self.revision}
        return Listing(api, '/keys', query, None, lambda stored: to_row(api, stored, self.revision))


def key_ranges(options: Options, revision: Optional[int]) -> list[KeyRange]:
    """The partitions at `revision`, by default the present one."""
    with options.connect() as kv:
        if revision is None:
            revision = kv.keys(options.prefix, limit=1).revision
        # The store is empty at revision 0, but in a request 0 means the present.
        if revision == 0:
            return []
        bounds = list(kv.keys(options.prefix, revision=revision, every=options.partition_size))[1:]
    return [KeyRange(revision, start, end) for start, end in zip([None, *bounds], [*bounds, None])]
