"""The data source in a local Spark, on real nodes. test/data/spark.verify.test.ts starts them, and sets the variables."""

import base64
import gzip
import json
import os
import random
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from urllib.request import urlopen

from pyspark import TaskContext
from pyspark.sql import SparkSession
from pyspark.sql.types import StructType

from kvstore import KvClient, KvError
from kvstore.spark import KvDataSource

REST = os.environ['KVSTORE_REST']
ETCD = os.environ['KVSTORE_ETCD']
# The options for an empty store that demands TLS, a client certificate and credentials.
SECURE = json.loads(os.environ['KVSTORE_SECURE'])
TOKEN = os.environ['KVSTORE_SECURE_TOKEN']
KEYS = int(os.environ.get('SPARK_KEYS', '20000'))
LARGE = random.Random(1).randbytes(400_000)

kv = KvClient(REST, timeout=120)
spark = SparkSession.builder.getOrCreate()
spark.dataSource.register(KvDataSource)


def tearDownModule():
    spark.stop()


def load(reader, **options):
    return reader.format('kvstore').options(**{'endpoints': REST, **options}).load()


def save(frame, mode='append', **options):
    frame.write.format('kvstore').options(**{'endpoints': REST, **options}).mode(mode).save()


def direct(method, **options):
    """A reader without Spark, where the test needs control over the calls."""
    source = KvDataSource({'endpoints': REST, **{name: str(value) for name, value in options.items()}})
    return getattr(source, method)(source.schema())


def rows_of(reader, partitions):
    return [row for partition in partitions for batch in reader.read(partition) for row in batch.to_pylist()]


def admin(method, path, **body):
    data = json.dumps(body).encode() if body else None
    return kv._api.call(method, f'/admin/{path}', {'namespace': None}, data=data, headers={'content-type': 'application/json'}, read=json.loads)


def eventually(condition):
    ends_at = time.monotonic() + 300
    while not condition():
        assert time.monotonic() < ends_at, 'the condition did not come true'
        time.sleep(0.2)


@contextmanager
def changing(prefix, keys, log):
    """A thread updates, creates and deletes keys in transactions. `log` gets (revision, key, value or None)."""
    stop, dice = threading.Event(), random.Random(len(log))

    def work():
        while not stop.wait(0.02):
            change, changes = kv.transaction(), []
            for number in dice.sample(range(keys), 7):
                key, value = f"{prefix}{number:07}{dice.choice(['', '+'])}", dice.choice([None, dice.randbytes(8)])
                changes.append((key, value))
                change.delete(key) if value is None else change.put(key, value)
            revision = change.commit()
            log.extend((revision, *each) for each, result in zip(changes, change.results) if result)

    with ThreadPoolExecutor() as pool:
        done = pool.submit(work)
        try:
            yield
        finally:
            stop.set()
            done.result()


def state_at(log, revision):
    newest = {each[1]: each for each in log if each[0] <= revision}
    return sorted(each for each in newest.values() if each[2] is not None)


def triples(frame):
    return sorted(zip(*frame.select('revision', 'key', 'value').toArrow().to_pydict().values()))


class Reads(unittest.TestCase):
    def test_changing_keys_are_read_at_one_revision_also_by_a_retry(self):
        values = {f'many/{number:07}': b'%d' % number for number in range(KEYS)}
        log = list(zip(kv.put_many(values), values, values.values()))

        def fail_once(batches):
            yield from batches
            task = TaskContext.get()
            assert (task.partitionId(), task.attemptNumber()) != (1, 0), 'a planned failure'

        with changing('many/', KEYS, log):
            eventually(lambda: len(log) > KEYS)
            before = log[-1][0]
            frame = load(spark.read, prefix='many/', partition_size=KEYS // 8)
            rows = triples(frame.mapInArrow(fail_once, frame.schema))
            self.assertEqual(frame.count(), len(rows))
        self.assertGreaterEqual(frame.rdd.getNumPartitions(), 8)
        # After the newest put that was read, revisions may follow that only delete.
        next_put = min(revision for revision, _, value in log if value and revision > rows[-1][0])
        self.assertTrue(any(rows == state_at(log, each) for each in range(max(before, rows[-1][0]), next_put)))
        print(f'read {len(rows)} keys of one revision, beside {sum(each[0] >= next_put for each in log)} later changes')

    def test_keys_that_are_not_utf8_are_read_once(self):
        keys = [b'raw/a', b'raw/\x80', 'raw/é'.encode(), 'raw/😀'.encode(), b'raw/\xfe', b'raw/\xff']
        for key in keys:
            text = base64.b64encode(key).decode()
            urlopen(f'{ETCD}/v3/kv/put', json.dumps({'key': text, 'value': text}).encode()).close()
        etcd = KvClient(REST, namespace='etcd', timeout=120)
        self.assertEqual(list(etcd.keys('raw/', every=1)), ['raw/a', 'raw/é', 'raw/😀'])
        for size in (1, 2, 3):
            reader = direct('reader', namespace='etcd', prefix='raw/', partition_size=size)
            self.assertEqual([row['value'] for row in rows_of(reader, reader.partitions())], keys)

    def test_a_revision_of_the_past_and_an_empty_range(self):
        revision = kv.put('past', LARGE)
        kv.put('past', 'new')
        self.assertEqual(triples(load(spark.read, prefix='past', revision=revision)), [(revision, 'past', LARGE)])
        self.assertEqual(load(spark.read, revision=0).count(), 0)
        reader = direct('reader', prefix='nothing')
        self.assertEqual(rows_of(reader, reader.partitions()), [])

    def test_bad_options_are_refused(self):
        with self.assertRaisesRegex(Exception, "INVALID_ARGUMENT: read has no option 'prefx'"):
            load(spark.read, prefx='a').count()
        with self.assertRaisesRegex(Exception, 'the columns are fixed'):
            load(spark.read.schema('name string')).count()
        with self.assertRaisesRegex(KvError, 'endpoints is missing'):
            KvDataSource({}).writer(StructType(), False)
        for options, message in [
            ({'sink': 'a'}, "no option 'sink'"),
            ({'namespace': ''}, 'namespace is empty'),
            ({'partition_size': 0}, '1 or more'),
            ({'revision': '1.5'}, 'whole number'),
            ({'revision': 10**12}, 'revision'),
            ({'password': 'a'}, 'needs the option user'),
            ({'token': 'a', 'token_file': 'b'}, 'only one of'),
            ({'token_file': 'missing'}, 'token_file cannot be loaded'),
            ({'ca_file': 'missing'}, 'ca_file cannot be loaded'),
            ({'ca_file': SECURE['ca_file']}, 'nothing would be encrypted'),
        ]:
            with self.subTest(options), self.assertRaisesRegex(KvError, message):
                direct('reader', **options).partitions()


class Writes(unittest.TestCase):
    def test_values_and_their_metadata_come_back_unchanged(self):
        rows = [
            ('a//b ü+%', b'\xff\x00', 'image/png', None, {'a': 'b'}, 3600),
            ('empty', b'', 'text/plain', None, {}, None),
            ('json', b'{ "a": 1.0', 'application/json', None, {}, None),
            ('large', gzip.compress(LARGE), 'text/csv', 'gzip', {'c': 'd'}, 3600),
            ('zipped', gzip.compress(b'a'), 'text/csv', 'gzip', {}, None),
        ]
        columns = 'key string, value binary, content_type string, content_encoding string, tags map<string,string>, ttl int'
        save(spark.createDataFrame(rows, columns), namespace='kinds')
        read = load(spark.read, namespace='kinds', partition_size=2).toArrow().to_pylist(maps_as_pydicts='strict')
        self.assertEqual([tuple(row.values())[:5] for row in read], [row[:5] for row in rows])
        expiries = [row['expires_at'] for row in read]
        self.assertEqual(expiries, [entry.expires_at for entry in kv.namespace('kinds').list()])
        self.assertEqual([each is None for each in expiries], [row[5] is None for row in rows])

    def test_overwrite_is_refused_and_deletes_nothing(self):
        kv.put('kept', 'old')
        with self.assertRaisesRegex(Exception, "INVALID_ARGUMENT: the mode 'overwrite'"):
            save(spark.sql("select 'kept' key, 'new' value"), 'overwrite')
        self.assertEqual(kv.get('kept').value, 'old')

    def test_one_refused_item_of_a_batch_fails_the_job(self):
        frame = spark.sql("select explode(array('good', repeat('k', 5000))) key, 'v' value")
        with self.assertRaisesRegex(Exception, "the row with the key 'kkk"):
            save(frame)

    def test_bad_columns_and_rows_are_refused(self):
        for columns, message in [
            ("'k' key", 'needs the columns'),
            ("'k' key, 1 value", 'value is int: cast'),
            ("'k' key, 'v' value, 'w' value", 'several columns'),
            ("'k' key, 'v' value, 1 revision", "'revision' cannot be written"),
            ("'k' key, string(null) value", "key 'k': .* not be null"),
            ("'k' key, 'v' value, 0 ttl", 'ttl is 0'),
        ]:
            frame = spark.sql(f'select {columns}')
            with self.subTest(columns), self.assertRaisesRegex(KvError, message):
                KvDataSource({'endpoints': REST}).writer(frame.schema, False).write(iter(frame.collect()))
        self.assertIsNone(kv.get('k'))

    def test_tls_and_credentials_reach_the_executors(self):
        frame = spark.range(2500).selectExpr('string(id) key', "'v' value")
        save(frame, **SECURE, user='ann', password='correct horse battery')
        Path('token').write_text(f'{TOKEN}\n')
        self.assertEqual(load(spark.read, **SECURE, token_file=os.path.abspath('token')).count(), 2500)
        self.assertEqual(len(direct('reader', **SECURE, token=TOKEN).partitions()), 1)
        with self.assertRaisesRegex(KvError, 'UNAUTHENTICATED'):
            direct('reader', **SECURE, token='wrong').partitions()
        with self.assertRaisesRegex(KvError, 'CERTIFICATE_VERIFY_FAILED'):
            direct('reader', endpoints=SECURE['endpoints'], timeout=3).partitions()


class Streams(unittest.TestCase):
    def test_a_stream_that_fails_or_is_stopped_misses_nothing(self):
        admin('PUT', 'sinks/spark', destination='pull', prefix='stream/')
        self.addCleanup(admin, 'DELETE', 'sinks/spark')
        checkpoint, log, batches = tempfile.mkdtemp(), [], {}

        def start(fails_at=None):
            def collect(frame, number):
                rows = triples(frame)
                self.assertEqual(batches.setdefault(number, rows), rows, 'a replay has other rows')
                assert number != fails_at, 'a planned failure'

            stream = load(spark.readStream, prefix='stream/', sink='spark', partition_size=200)
            query = stream.writeStream.foreachBatch(collect).option('checkpointLocation', checkpoint).start()
            self.addCleanup(query.stop)
            return query

        with changing('stream/', 100, log):
            eventually(lambda: len(log) > 50)
            for number in (0, 2):
                with self.assertRaisesRegex(Exception, 'a planned failure'):
                    start(fails_at=number).awaitTermination()
            query = start()
            eventually(lambda: query.awaitTermination(1) or 3 in batches)
            query.stop()
            stopped_at = len(log)
            eventually(lambda: len(log) > stopped_at + 50)
        start().processAllAvailable()

        snapshot, *later = batches.values()
        changes = [row for rows in later for row in rows]
        first = changes[0][0]
        self.assertEqual(snapshot, state_at(log, first - 1))
        self.assertEqual(changes, sorted(each for each in log if each[0] >= first))
        self.assertTrue(first <= admin('GET', 'sinks/spark')['cursor'] < changes[-1][0])
        print(f'streamed {len(snapshot)} keys and {len(changes)} changes in {len(batches)} micro-batches over 4 starts')

    def test_partitions_have_whole_revisions_wherever_a_page_ends(self):
        after, expected = kv.put('other', ''), []
        for number in range(30):
            change, keys = kv.transaction(), [f'pages/{number:02}/{each:02}' for each in range(90)]
            for key in keys:
                change.put(key, '')
            revision = change.put('other', '').commit()
            expected += [(revision, key, None) for key in keys]
        kv.delete('pages/00/00')
        expected.append((revision + 1, 'pages/00/00', 'delete'))
        end = direct('streamReader').latestOffset()
        kv.put('pages/later', '')
        # A page of 1,000 changes ends within the 12th revision.
        for size in (1, 11, 12, 100):
            reader = direct('streamReader', prefix='pages/', revision=after, partition_size=size)
            rows = rows_of(reader, reader.partitions(reader.initialOffset(), end))
            self.assertEqual(sorted((row['revision'], row['key'], row['removed']) for row in rows), expected)

    def test_the_jump_of_a_restore_makes_a_bounded_number_of_partitions(self):
        start, end = ({'cluster': 'c', 'revision': revision} for revision in (6, 10**13))
        partitions = direct('streamReader').partitions(start, end)
        self.assertLessEqual(len(partitions), 1000)
        self.assertEqual([each.after for each in partitions] + [10**13], [6] + [each.last for each in partitions])

    def test_offsets_of_another_store_and_a_missing_sink_are_refused(self):
        reader = direct('streamReader', sink='missing')
        now = reader.latestOffset()
        foreign, future = {**now, 'cluster': '0' * 13}, {**now, 'revision': now['revision'] + 5}
        for start, end in [(foreign, now), (future, now), (now, future)]:
            with self.subTest(start), self.assertRaisesRegex(KvError, 'CURSOR_INVALID'):
                rows_of(reader, reader.partitions(start, end))
        with self.assertRaisesRegex(KvError, 'KEY_NOT_FOUND'):
            reader.initialOffset()


class Compaction(unittest.TestCase):
    """The store keeps two minutes in any case. So its keys are written first, and it runs last."""

    def __init__(self, name):
        super().__init__(name)
        self.large = kv.put('old/large', LARGE)
        self.revisions = [kv.put('old/small', str(number)) for number in range(3)]
        kv.delete('old/large')

    def test_a_compacted_revision_fails_and_the_oldest_one_is_whole(self):
        gone, _, oldest = self.revisions
        reader, stream = (direct(method, prefix='old/', revision=gone) for method in ('reader', 'streamReader'))
        planned = [(reader, reader.partitions()), (stream, stream.partitions(stream.initialOffset(), stream.latestOffset()))]
        eventually(lambda: admin('POST', 'compact', revision=oldest)['oldest'] == oldest)
        for each in planned:
            with self.assertRaisesRegex(KvError, 'REVISION_COMPACTED'):
                rows_of(*each)
        rows = triples(load(spark.read, prefix='old/', revision=oldest))
        self.assertEqual(rows, [(self.large, 'old/large', LARGE), (oldest, 'old/small', b'2')])


if __name__ == '__main__':
    unittest.main(defaultTest=['Reads', 'Writes', 'Streams', 'Compaction'], verbosity=2)
