"""Batches, listings, updates, leases and locks. They need a node: KVSTORE_REST is its address."""

import gzip
import json
import threading
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import patch
from urllib.request import Request, urlopen

from kvstore import KvClient, KvError
from test_kvstore import ADDRESS, GONE


@unittest.skipUnless(ADDRESS, 'KVSTORE_REST is not set')
class Operations(unittest.TestCase):
    def setUp(self):
        self.kv = KvClient([GONE, ADDRESS], timeout=120).namespace(f'python-{uuid.uuid4().hex[:8]}')

    def assertFails(self, code):
        return self.assertRaisesRegex(KvError, f'^{code}')

    def test_batches_of_any_size(self):
        # JSON has six bytes for each of these characters.
        values = {'large': b'x' * 400_000, **{f'wide/{i}': '\x01' * 300_000 for i in range(3)}}
        values.update({f'k/{i:04}': i for i in range(1200)})
        revisions = self.kv.put_many(values, ttl=600, tags={'of': 'test'})
        entries = self.kv.get_many(values)
        self.assertTrue([(entry.value, entry.revision) for entry in entries] == list(zip(values.values(), revisions)))
        self.assertTrue(all(entry.expires_at and entry.tags == {'of': 'test'} for entry in entries))
        self.assertEqual(list(self.kv.keys('k/', limit=1100)), list(values)[4:1104])
        self.assertEqual(list(self.kv.keys('k/', every=500)), ['k/0000', 'k/0500', 'k/1000'])
        self.assertEqual(self.kv.delete_many([*values, 'none']), [True] * len(values) + [False])
        self.assertEqual((self.kv.count(), self.kv.put_many({}), self.kv.delete_many([])), (0, [], []))
        with self.assertFails('') as raised:
            self.kv.put_many({'a': 1, 'k' * 2000: 2})
        self.assertEqual(raised.exception.key, 'k' * 2000)

    def test_reads_and_a_watch_at_a_time(self):
        self.kv.put('a', 1)
        then = self.kv.get('a').updated_at
        # After this read, every write has a later time.
        self.assertEqual(self.kv.count(time=then), 1)
        self.kv.put_many({'a': 2, 'b': 3})
        self.assertEqual((self.kv.get('a', time=then).value, self.kv.get('b', time=then.isoformat())), (1, None))
        self.assertEqual(([entry.value for entry in self.kv.list(time=then)], list(self.kv.keys(time=then))), ([1], ['a']))
        with self.kv.watch('b', time=then) as watch:
            self.assertEqual(next(watch).key, 'b')
        with self.assertRaisesRegex(KvError, 'no time zone'):
            self.kv.get('a', time=then.replace(tzinfo=None))

    def test_bounds_and_revisions_of_listings(self):
        then = max(self.kv.put_many({key: key for key in ('a/1', 'a/2', 'a/3', 'b')}))
        self.assertEqual(self.kv.delete_range('a/', start='a/3'), 1)
        self.assertEqual(list(self.kv.keys(start='a/2', end='b')), ['a/2'])
        self.assertEqual([entry.value for entry in self.kv.list('a/', reverse=True, limit=2, revision=then)], ['a/3', 'a/2'])
        self.assertEqual((self.kv.count('a/'), self.kv.count('a/', revision=then), list(self.kv.list(limit=0))), (2, 3, []))
        self.assertEqual((self.kv.get('a/3', revision=then).value, self.kv.get('c', revision=then)), ('a/3', None))
        self.assertEqual(self.kv.get('b', consistency='session', min_revision=then).value, 'b')
        listing = self.kv.keys()
        revision = listing.revision
        self.kv.put_many({'a/0': 0, 'c': 0})
        self.assertEqual(list(listing), ['a/1', 'a/2', 'b'])
        with self.kv.watch(from_revision=revision, start='b') as changes:
            self.assertEqual(next(changes).key, 'c')

    def test_history_has_every_version(self):
        values = [{'n': 1}, 'x' * 400_000, b'three']
        for value in values:
            self.kv.put('a/b', value)
        with self.assertFails('CONDITION_FAILED'):
            self.kv.delete('a/b', if_revision=1)
        self.kv.delete('a/b')
        removal, *versions = self.kv.history('a/b')
        self.assertEqual((removal.removed, removal.value), ('delete', None))
        self.assertTrue([entry.value for entry in versions] == values[::-1])
        self.assertEqual(len(list(self.kv.history('a/b', limit=2))), 2)

    def test_every_write_stores_its_message(self):
        kv = self.kv
        writes = [
            lambda message: kv.put('a', {'n': 1}, message=message),
            lambda message: kv.patch('a', {'n': 2}, message=message),
            lambda message: kv.update('a', lambda _: 1, message=message),
            lambda message: kv.increment('a', message=message),
            lambda message: kv.expire('a', 600, message=message),
            lambda message: kv.delete('a', message=message),
            lambda message: kv.put_many({'a': 1}, message=message),
            lambda message: kv.delete_many(['a'], message=message),
            lambda message: kv.put('a', 'x' * 400_000, message=message),
            lambda message: kv.delete_range('a', message=message),
        ]
        messages = [f'{n} & ü+' for n in range(len(writes))]
        for write, message in zip(writes, messages):
            write(message)
        self.assertEqual([entry.message for entry in kv.history('a')], messages[::-1])
        with self.assertFails('INVALID_ARGUMENT'):
            kv.put('a', 1, message='ü' * 513)

    def test_update_loses_no_change(self):
        def append(number):
            return self.kv.update('a', lambda numbers: numbers.append(number) or numbers, default=empty)

        empty = []
        with ThreadPoolExecutor(4) as threads:
            self.assertEqual(len(set(threads.map(append, range(12)))), 12)
        self.assertEqual((sorted(self.kv.get('a').value), empty), (list(range(12)), []))
        self.assertIsNone(self.kv.update('a', lambda _: None))
        self.assertEqual(self.kv.get('a').version, 12)

    def test_a_failed_condition_names_its_reason(self):
        with self.kv.lease(600) as lease, self.kv.lock('held'):
            self.kv.put_many({f'k/{i}': i for i in range(1000)}, lease=lease.id)
            for reason, call in (
                ('mismatch', lambda: self.kv.put('k/0', 1, if_revision=0)),
                ('lease-full', lambda: self.kv.put('a', 1, lease=lease.id)),
                ('lease-full', lambda: self.kv.put_many({'a': 1}, lease=lease.id)),
                ('lock-held', lambda: self.kv.lock('held', wait=0)),
            ):
                with self.assertFails('CONDITION_FAILED') as raised:
                    call()
                self.assertEqual(raised.exception.reason, reason)

    def test_a_counter_is_a_number(self):
        self.kv.put('text', '1')
        self.assertEqual((self.kv.counter('json').get(), self.kv.counter('json').increment()), (0, 1))
        for key in ('text', 'json'):
            self.assertEqual(self.kv.counter(key).update(lambda count: count * 10), 10)
            self.assertEqual((self.kv.get(key).value, self.kv.increment(key)), (10, 11))
        self.kv.put('word', 'ten')
        for refused in (self.kv.counter('word').get, lambda: self.kv.counter('text').update(lambda count: count / 2)):
            with self.assertRaisesRegex(KvError, 'counter'):
                refused()

    def test_an_update_of_a_counter_stores_a_counter(self):
        for stored, change, expected in (
            (5, lambda count: count + 1, 6),
            (5, lambda count: str(count + 1), '6'),
            ('5', lambda text: text + '5', '55'),
        ):
            self.kv.put('n', stored)
            self.kv.update('n', change)
            self.assertEqual((self.kv.get('n').value, self.kv.increment('n')), (expected, int(expected) + 1))

    def test_an_update_that_takes_text_for_a_number_is_refused(self):
        for stored, content_type in (('5', None), ('1.5', 'application/x-www-form-urlencoded'), (b'5', None)):
            self.kv.put('n', stored, content_type=content_type)
            with self.assertFails('.*uses it as a number'):
                self.kv.update('n', lambda count: count * 2)
            self.assertEqual(self.kv.get('n').value, stored)

    def test_values_are_read_by_the_table_of_all_clients(self):
        table = Path(__file__).parents[2] / 'libs/platform/std/src/values/testdata/kinds.json'
        for kind, content_types in json.loads(table.read_text()).items():
            for content_type in content_types:
                self.kv.put('n', b'5', content_type=content_type)
                self.assertEqual(self.kv.get('n').value, {'json': 5, 'text': '5', 'bytes': b'5'}[kind], content_type)

    def test_an_update_that_only_changes_its_argument_is_refused(self):
        self.kv.put('cart', ['tea'])
        for key, change in (('cart', lambda items: items.append('milk')), ('cart', list.pop), ('new', lambda items: items.append(1))):
            with self.assertRaisesRegex(KvError, 'changed its argument'):
                self.kv.update(key, change, default=[])
        self.assertIsNone(self.kv.update('cart', lambda items: None))

    def test_an_update_keeps_the_digits_of_an_integer(self):
        self.kv.put('doc', {'id': 1234567890123456789, 'n': 1})
        self.kv.update('doc', lambda doc: {**doc, 'n': 2})
        self.assertEqual(self.kv.get('doc').value, {'id': 1234567890123456789, 'n': 2})

    def test_an_increment_sets_a_ttl_only_when_it_creates_the_key(self):
        self.kv.counter('n').increment(ttl=600)
        expires_at = self.kv.get('n').expires_at
        self.assertIsNotNone(expires_at)
        self.assertEqual((self.kv.increment('n', ttl=900), self.kv.get('n').expires_at), (2, expires_at))

    def test_a_patch_merges_members(self):
        first = self.kv.put('a', {'kept': 1, 'removed': 2})
        revision = self.kv.patch('a', {'removed': None, 'added': 3}, if_revision=first)
        self.assertEqual((self.kv.get('a').value, self.kv.get('a').revision), ({'kept': 1, 'added': 3}, revision))
        with self.assertFails('CONDITION_FAILED'):
            self.kv.patch('a', {}, if_revision=first)

    def test_update_keeps_what_it_does_not_change(self):
        self.kv.put('a', 'x', ttl=600, tags={'a': 'b'}, content_type='text/csv')
        before = self.kv.get('a')
        self.kv.update('a', lambda text: text + ',y')
        after = self.kv.get('a')
        self.assertEqual((after.value, after.content_type, after.tags), ('x,y', 'text/csv', {'a': 'b'}))
        self.assertEqual(after.expires_at, before.expires_at)
        for value in ({'n': 1}, 'a JSON string', b'\xff', 'text'):
            self.kv.update('a', lambda _: value)
            self.assertEqual(self.kv.get('a').value, value)
        self.assertEqual((self.kv.expire('a', None), self.kv.get('a').expires_at), (True, None))
        self.assertEqual((self.kv.expire('a', 600), self.kv.expire('none', 600)), (True, False))
        self.assertIsNotNone(self.kv.get('a').expires_at)
        url = f'{ADDRESS}/api/v1/keys/zip?namespace={self.kv._api.namespace}'
        headers = {'content-type': 'application/json', 'content-encoding': 'gzip'}
        urlopen(Request(url, gzip.compress(b'1'), headers, method='PUT')).close()
        self.kv.update('zip', lambda data: gzip.compress(gzip.decompress(data) + b'2'))
        with urlopen(url) as answer:
            self.assertEqual((answer.read(), answer.headers['content-type']), (b'12', 'application/json'))

    def test_checks_and_results_of_a_transaction(self):
        revision = self.kv.put('read', 1)
        for wrong in (self.kv.transaction().check('read', 0), self.kv.transaction().check('none', 0).delete('read', if_revision=1)):
            with self.assertFails('CONDITION_FAILED'):
                wrong.put('a', 1).commit()
        change = self.kv.transaction().check('read', revision).put('a', 1, if_revision=0).increment('n', 2)
        change.delete('read').get('none').get('a').commit()
        self.assertEqual(change.results, [1, 2, True, None, self.kv.get('a')])

    def test_keys_expire_with_their_lease(self):
        with self.kv.lease(600) as lease:
            self.kv.put_many({'small': 1, 'large': 'x' * 400_000}, lease=lease.id)
            self.kv.update('small', lambda number: number + 1)
            self.assertEqual(([entry.lease for entry in self.kv.list()], lease.held), ([lease.id] * 2, True))
        self.assertEqual((self.kv.count(), lease.held, lease.lost.is_set()), (0, False, True))
        lease.release()

    def test_a_lease_is_renewed_until_it_is_revoked(self):
        with patch('kvstore._lease._RENEWALS', 12_000):
            lease = self.kv.lease(600)
            url = f'{ADDRESS}/api/v1/leases/{lease.id}?namespace={self.kv._api.namespace}'
            ends = set()
            while len(ends) < 3:
                ends.add(self.kv._api.call('GET', f'/leases/{lease.id}')['expires_at'])
                time.sleep(0.01)
            urlopen(Request(url, method='DELETE')).close()
            self.assertTrue(lease.lost.wait(120))

    def test_a_lease_that_cannot_be_renewed_is_lost(self):
        kv = KvClient(ADDRESS, timeout=120)
        lease = kv.lease(1, margin=0.5)
        kv._api.gateways._urls = KvClient(GONE)._api.gateways._urls
        kv._api.gateways._own = threading.local()
        self.assertTrue(lease.lost.wait(120))
        self.assertFalse(lease.held)

    def test_a_lock_has_one_holder(self):
        def count(_):
            with self.kv.lock('a/lock', ttl=600) as lock:
                entry = self.kv.get('n')
                self.kv.put('n', entry.value + 1 if entry else 1)
                return lock.revision

        with ThreadPoolExecutor(3) as threads:
            self.assertEqual(len(set(threads.map(count, range(6)))), 6)
        self.assertEqual(self.kv.get('n').value, 6)
        with self.kv.lock('a/lock', ttl=600, value='me'):
            self.assertEqual(self.kv.get('a/lock').value, b'me')
            for wait in (0, 0.8):
                with self.assertFails('CONDITION_FAILED'):
                    self.kv.lock('a/lock', wait=wait, ttl=600)

    def test_a_lost_lock_guards_no_write(self):
        with self.kv.lock('lock', ttl=600) as lock:
            self.kv.transaction().guard(lock).put('a', 1).commit()
            self.kv.delete('lock')
            with self.kv.lock('lock', ttl=600) as next_lock:
                with self.assertFails('CONDITION_FAILED'):
                    self.kv.transaction().guard(lock).put('a', 2).commit()
                self.assertTrue(lock.lost.wait(120))
                self.assertEqual((lock.held, next_lock.held, self.kv.get('a').value), (False, True, 1))


if __name__ == '__main__':
    unittest.main()
