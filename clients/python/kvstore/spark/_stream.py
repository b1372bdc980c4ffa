"""Streams the change feed. An offset is a revision and its cluster.

Invariant: the rows of a micro-batch depend only on its two offsets, so a replay after a restart has the same ones. Spark does
not store the initial offset, so that one depends only on the options, never on the present revision.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Iterator, Sequence

import pyarrow
from pyspark.sql.datasource import DataSourceStreamReader, InputPartition

from .._api import Api
from .._errors import KvError
from ._options import Options
from ._reader import Reader, key_ranges
from ._rows import Row, to_row

Offset = dict[str, Any]

# A restore moves the revision ahead by billions.
PARTITIONS_MAX = 1000


class StreamReader(DataSourceStreamReader):
    def __init__(self, options: Options):
        self._options = options

    def initialOffset(self) -> Offset:
        """Without a revision, the first micro-batch has the keys as of its end."""
        # A wrong sink would otherwise fail only at the first commit.
        self._ask_sink()
        return {'revision': self._options.revision}

    def latestOffset(self) -> Offset:
        with self._options.connect() as kv:
            cluster, revision = _changes(kv._api, self._options.prefix)['next'].split(':')
        return {'cluster': cluster, 'revision': int(revision)}

    def partitions(self, start: Offset, end: Offset) -> Sequence[InputPartition]:
        after, last, cluster = start['revision'], end['revision'], end['cluster']
        if after is None:
            return key_ranges(self._options, last)
        if start.get('cluster', cluster) != cluster:
            cause = f"the checkpoint is of the cluster {start['cluster']}, and this is {cluster}"
        elif after > last:
            cause = f'the stream is at revision {after}, and the store only at {last}'
        else:
            size = max(self._options.partition_size, (last - after) // PARTITIONS_MAX + 1)
            return [RevisionRange(cluster, each, min(each + size, last)) for each in range(after, last, size)]
        raise KvError('CURSOR_INVALID', f'{cause}: check the options, and start with a new checkpoint')

    def read(self, partition: InputPartition) -> Iterator[pyarrow.RecordBatch]:
        return Reader(self._options).read(partition)

    def commit(self, end: Offset) -> None:
        """Spark will not ask for changes up to `end` again, so the sink can release them."""
        self._ask_sink(after=f"{end['cluster']}:{end['revision']}")

    def _ask_sink(self, **query: str) -> None:
        if self._options.sink:
            with self._options.connect() as kv:
                kv._api.call('GET', '/changes', {'namespace': None, 'sink': self._options.sink, 'limit': 1, **query})


@dataclass
class RevisionRange(InputPartition):
    cluster: str
    after: int
    last: int

    def rows(self, api: Api, prefix: str) -> Iterator[Row]:
        cursor = f'{self.cluster}:{self.after}'
        while _complete_revision(cursor) < self.last:
            page = _changes(api, prefix, after=cursor)
            yield from (to_row(api, change) for change in page['changes'] if change['mod_revision'] <= self.last)
            cursor = page['next']
            if not page['more'] and _complete_revision(cursor) < self.last:
                raise KvError('CURSOR_INVALID', f'the store has no revision {self.last}: start with a new checkpoint')


def _changes(api: Api, prefix: str, **query: str) -> Any:
    return api.call('GET', '/changes', {'namespace': None, 'only_namespace': api.namespace, 'prefix': prefix or None, **query})


def _complete_revision(cursor: str) -> int:
    """A page may end within a revision. Its cursor then has a third part."""
    _, revision, *within = cursor.split(':')
    return int(revision) - 1 if within else int(revision)
