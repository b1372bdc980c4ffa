"""KVStore as a data source of Apache Spark. It needs pyspark 4.1 and pyarrow.

    spark.dataSource.register(KvDataSource)
    spark.read.format('kvstore').option('endpoints', 'http://127.0.0.1:8080').load()

Spark pickles readers and writers for other processes, so they hold only options, and connect where they run.
"""

from __future__ import annotations

from pyspark.sql.datasource import DataSource
from pyspark.sql.types import StructType

from .._errors import invalid
from ._options import parse_options
from ._reader import Reader
from ._rows import SCHEMA, check_schema
from ._stream import StreamReader
from ._writer import Writer

__all__ = ['KvDataSource']


class KvDataSource(DataSource):
    @classmethod
    def name(cls) -> str:
        return 'kvstore'

    def schema(self) -> StructType:
        return SCHEMA

    def reader(self, schema: StructType) -> Reader:
        check_schema(schema)
        return Reader(parse_options('read', self.options))

    def streamReader(self, schema: StructType) -> StreamReader:
        check_schema(schema)
        return StreamReader(parse_options('readStream', self.options))

    def writer(self, schema: StructType, overwrite: bool) -> Writer:
        if overwrite:
            raise invalid("the mode 'overwrite' cannot be atomic: use 'append', after delete_range if the old keys must go")
        return Writer(parse_options('write', self.options), schema)
