"""Whole revisions and snapshots of a watch. They need a node: KVSTORE_REST is its address."""

import unittest
import uuid

from kvstore import Batch, KvClient, KvError
from test_kvstore import ADDRESS

# The store cannot resume at this revision.
UNKNOWN = 2**40


def changes_of(batch):
    return [(each.type, each.key) for each in batch.events]


@unittest.skipUnless(ADDRESS, 'KVSTORE_REST is not set')
class Watches(unittest.TestCase):
    def setUp(self):
        self.kv = KvClient(ADDRESS, namespace=f'python-{uuid.uuid4().hex[:8]}', timeout=60)

    def first_batch(self, **options):
        with self.kv.watch(**options) as watch:
            return next(watch.batches())

    def test_a_reader_that_restarts_after_each_batch_gets_each_revision_whole_and_once(self):
        self.kv.put_many({'a': 1, 'b': 1})
        snapshot = self.first_batch(current=True)
        self.kv.delete_range('a')
        self.kv.transaction().put('c', 1).put('d', 1).commit()
        deleted = self.first_batch(from_revision=snapshot.revision)
        written = self.first_batch(from_revision=deleted.revision)
        self.assertEqual(changes_of(deleted), [('delete', 'a')])
        self.assertEqual(changes_of(written), [('put', 'c'), ('put', 'd')])
        self.assertEqual(self.first_batch(from_revision=deleted.revision, current=True), Batch(deleted.revision, []))

    def test_a_snapshot_is_one_batch_even_if_it_is_empty_or_interrupted(self):
        empty = self.first_batch(current=True)
        self.assertEqual((empty.events, empty.reset), ([], True))
        keys = [f'{n:03}' for n in range(600)]
        self.kv.put_many(dict.fromkeys(keys, 1))
        with self.kv.watch(current=True) as watch:
            watch._read()
            watch._disconnect()
            self.assertEqual([each.key for each in next(watch.batches()).events], keys)

    def test_a_gap_gives_the_differences(self):
        self.kv.put_many({'changed': 1, 'gone': 1, 'same': 1})
        with self.kv.watch(current=True) as watch:
            batches = watch.batches()
            next(batches)
            self.kv.put('seen', 1)
            next(batches)
            watch._disconnect()
            self.kv.put('changed', 2)
            self.kv.delete('gone')
            watch._revision = 0
            batch = next(batches)
        self.assertEqual((changes_of(batch), batch.reset), ([('put', 'changed'), ('delete', 'gone')], False))

    def test_a_reader_that_cannot_resume_is_told_to_drop_its_keys(self):
        self.kv.put('a', 1)
        self.assertTrue(self.first_batch(from_revision=UNKNOWN, current=True).reset)
        with self.kv.watch(from_revision=UNKNOWN, current=True) as watch, self.assertRaisesRegex(KvError, 'REVISION_COMPACTED.*batches'):
            next(watch)

    def test_close_ends_the_loop_before_the_next_event(self):
        self.kv.put_many({'a': 1, 'b': 1})
        with self.kv.watch(current=True) as watch:
            self.assertEqual(next(watch).key, 'a')
        self.assertEqual(list(watch), [])
