"""They need a node: KVSTORE_REST is its address."""

import inspect
import multiprocessing
import os
import ssl
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock, patch
from urllib.request import Request, urlopen

from kvstore import KvClient, KvError

ADDRESS = os.environ.get('KVSTORE_REST', '')
# Nothing listens there.
GONE = '127.0.0.1:1'

# What forked workers inherit.
inherited = {}


def value_in_worker(key):
    return inherited['kv'].get(key).value


def keys_watched_in_worker(count):
    with inherited['watch'] as changes:
        return [next(changes).key for _ in range(count)]


def forked(workers):
    if 'fork' not in multiprocessing.get_all_start_methods():
        raise unittest.SkipTest('this system cannot fork')
    return multiprocessing.get_context('fork').Pool(workers)


@unittest.skipUnless(ADDRESS, 'KVSTORE_REST is not set')
class Client(unittest.TestCase):
    def setUp(self):
        self.kv = KvClient([GONE, ADDRESS]).namespace(f'python-{uuid.uuid4().hex[:8]}')

    def test_a_timeout_of_the_last_try_does_not_hide_the_cause(self):
        causes = [TimeoutError('timed out'), OSError('bad certificate')]

        def fail(*_):
            raise causes.pop() if len(causes) > 1 else causes[0]

        with patch('http.client.HTTPConnection.request', fail), self.assertRaisesRegex(KvError, 'bad certificate'):
            KvClient(ADDRESS, timeout=0.3).get('a')

    def test_only_the_retry_of_a_write_that_may_have_been_applied_says_its_age(self):
        gateways = self.kv._api.gateways
        errors = [KvError('NOT_PRIMARY', '', True), KvError('COMMIT_UNKNOWN', ''), KvError('INVALID_ARGUMENT', '')]
        with patch.object(gateways, '_try', side_effect=errors) as tries, self.assertRaises(KvError):
            self.kv.put('k', 'v')
        self.assertEqual(['kv-retry-age' in each.args[2] for each in tries.call_args_list], [False, False, True])

    def test_a_write_that_a_promoted_region_refuses_is_not_sent_again(self):
        answer = Mock(status=504, getheader=lambda *_: 'application/problem+json')
        answer.read.return_value = b'{"code": "COMMIT_UNKNOWN", "detail": "", "retryable": false, "promoted": true}'
        with patch.object(self.kv._api.gateways, '_send', return_value=answer) as tries:
            self.assertRaisesRegex(KvError, 'COMMIT_UNKNOWN', self.kv.put, 'k', 'v')
        self.assertEqual(tries.call_count, 1)

    def test_a_full_namespace_refuses_small_and_large_values(self):
        name = f'python-{uuid.uuid4().hex[:8]}'
        origin = ADDRESS if '://' in ADDRESS else f'http://{ADDRESS}'
        urlopen(Request(f'{origin}/api/v1/admin/quotas/{name}', b'{"keys": 0}', method='PUT')).close()
        for value in ['small', bytes(8 << 20)]:
            with self.assertRaises(KvError) as raised:
                self.kv.namespace(name).put('k', value)
            self.assertEqual((raised.exception.code, raised.exception.retryable), ('QUOTA_EXCEEDED', False))

    def test_a_unique_violation_names_its_index(self):
        name = f'python-{uuid.uuid4().hex[:8]}'
        origin = ADDRESS if '://' in ADDRESS else f'http://{ADDRESS}'
        index = b'{"fields": ["nocase:/mail"], "unique": true}'
        urlopen(Request(f'{origin}/api/v1/admin/indexes/mail?namespace={name}', index, method='PUT')).close()
        kv = self.kv.namespace(name)
        kv.put('a', {'mail': 'ann'})
        with self.assertRaises(KvError) as raised:
            kv.put('b', {'mail': 'Ann'})
        self.assertEqual((raised.exception.code, raised.exception.index), ('UNIQUE_VIOLATION', 'mail'))

    def test_values_come_back(self):
        values = ['é', '', {'a': [1, None]}, 5, True, None, b'\x00\xff', b'text']
        keys = [f'k/{i}' for i in range(len(values))]
        for key, value in zip(keys, values):
            self.kv.put(key, value)
        self.assertEqual([entry.value for entry in self.kv.get_many(keys)], values)
        self.assertEqual([entry.key for entry in self.kv.list('k/')], keys)
        self.assertIsNone(self.kv.get('none'))
        self.assertEqual((self.kv.delete('k/0'), self.kv.delete('k/0')), (True, False))
        self.assertEqual((self.kv.increment('n'), self.kv.increment('n', 4)), (1, 5))

    def test_large_values(self):
        self.kv = KvClient([GONE, ADDRESS], timeout=120).namespace(f'python-{uuid.uuid4().hex[:8]}')
        values = {
            'bytes': bytes(range(256)) * 65536,
            'json': {'text': 'é' * 300_000},
            'key/text ?': 'x' * 400_000,
        }
        with self.kv.watch() as changes:
            for key, value in values.items():
                self.kv.put(key, value, tags={'a': '= é'}, ttl=60, if_revision=0)
            told = {event.key: event.entry.value for _, event in zip(values, changes)}
        self.assertEqual(told == values, True)
        self.assertEqual([entry.value for entry in self.kv.get_many(values)] == list(values.values()), True)
        self.assertEqual({entry.key: entry.value for entry in self.kv.list()} == values, True)
        entry = self.kv.get('json')
        self.assertEqual((entry.tags, entry.omitted), ({'a': '= é'}, 0))
        self.assertIsNotNone(entry.expires_at)
        for value, guard, code in ((b'x' * 400_000, {'if_revision': 0}, 'CONDITION_FAILED'), (bytes(2**24 + 1), {}, 'VALUE_TOO_LARGE')):
            with self.assertRaises(KvError) as raised:
                self.kv.put('json', value, **guard)
            self.assertEqual(raised.exception.code, code)

    def test_a_listing_has_every_key(self):
        for part in range(3):
            change = self.kv.transaction()
            for i in range(500):
                change.put(f'{part}/{i:03}', i, tags={'of': 'test'}, ttl=60)
            change.commit()
        entries = list(self.kv.list())
        self.assertEqual(len(entries), 1500)
        self.assertEqual(entries[0].tags, {'of': 'test'})
        self.assertAlmostEqual(entries[0].expires_at.timestamp(), time.time() + 60, delta=10)

    def test_conditions(self):
        revision = self.kv.put('a', 1, if_revision=0)
        for wrong in (0, revision + 1000):
            with self.assertRaises(KvError) as raised:
                self.kv.transaction().put('b', 1).put('a', 2, if_revision=wrong).commit()
            self.assertEqual(raised.exception.code, 'CONDITION_FAILED')
        self.assertIsNone(self.kv.get('b'))
        self.kv.put('a', 2, if_revision=revision)

    def test_changes_in_order_and_once(self):
        with self.kv.watch('w/') as changes:
            self.kv.put('w/1', 'x')
            self.kv.put('other', 'x')
            first = next(changes)
            self.assertEqual((first.type, first.key, first.entry.value), ('put', 'w/1', 'x'))
            # As when the gateway ends.
            changes._connection.sock.shutdown(2)
            self.kv.put('w/1', 'y')
            self.kv.delete('w/1')
            told = [next(changes), next(changes)]
            self.assertEqual([event.type for event in told], ['put', 'delete'])
        self.assertEqual(list(changes), [])

    def test_forked_processes_have_their_own_connections(self):
        keys = [f'k{i}' for i in range(120)]
        change = self.kv.transaction()
        for key in keys:
            change.put(key, key)
        change.commit()
        inherited['kv'] = self.kv
        with forked(4) as pool:
            self.assertEqual(pool.map(value_in_worker, keys, chunksize=1), keys)
            # These calls pickle the client, the entries and the error.
            self.assertEqual([entry.value for entry in pool.map(self.kv.get, keys)], keys)
            with self.assertRaises(KvError) as raised:
                pool.apply_async(self.kv.get, ['']).get(60)
            self.assertEqual(raised.exception.code, 'INVALID_ARGUMENT')
        self.assertEqual(self.kv.get('k1').value, 'k1')

    def test_a_forked_process_takes_no_changes_from_its_parent(self):
        keys = ['a', 'b', 'c']
        with self.kv.watch() as changes:
            inherited['watch'] = changes
            with forked(1) as pool:
                for key in keys:
                    self.kv.put(key, '')
                self.assertEqual(pool.apply(keys_watched_in_worker, [3]), keys)
            self.kv.put('last', '')
            self.assertEqual(next(changes).key, 'a')
            self.assertEqual([next(changes).key for _ in range(3)], ['b', 'c', 'last'])

    def test_invalid_json_fails_only_where_it_is_used(self):
        broken = {'a': b'{bad', 'deep': b'[' * 200_000, 'empty': b'', 'large': b'{' * 400_000}
        with self.kv.watch() as changes:
            for key, data in broken.items():
                url = f'{ADDRESS}/api/v1/keys/{key}?namespace={self.kv._api.namespace}'
                urlopen(Request(url, data, {'content-type': 'application/json'}, method='PUT')).close()
            self.kv.put('z', {'is': 'good'})
            watched = [next(changes).entry for _ in range(5)]
        for entries in (watched, list(self.kv.list()), self.kv.get_many([*broken, 'z'])):
            self.assertEqual(entries.pop().value, {'is': 'good'})
            for entry, (key, data) in zip(entries, broken.items()):
                self.assertIn(key, repr(entry))
                with self.assertRaisesRegex(KvError, f"the value of '{key}' is marked as JSON") as raised:
                    entry.value
                self.assertEqual((raised.exception.key, raised.exception.data), (key, data))

    def test_json_may_begin_with_a_byte_order_mark(self):
        url = f'{ADDRESS}/api/v1/keys/a?namespace={self.kv._api.namespace}'
        urlopen(Request(url, '[1]'.encode('utf-8-sig'), {'content-type': 'application/json'}, method='PUT')).close()
        self.assertEqual(self.kv.get('a').value, [1])

    def test_get_many_reads_more_than_one_answer_holds(self):
        self.kv = KvClient(ADDRESS, timeout=120).namespace(f'python-{uuid.uuid4().hex[:8]}')
        values = {f'k{i}': chr(65 + i) * 300_000 for i in range(20)}
        for key, value in values.items():
            self.kv.put(key, value)
        *entries, missing = self.kv.get_many([*values, 'none'])
        self.assertTrue([entry.value for entry in entries] == list(values.values()))
        self.assertIsNone(missing)

    def test_another_thread_closes_a_watch(self):
        # Progress messages would wake the reader by themselves.
        with patch('kvstore._watch._PROGRESS', 60), patch('kvstore._watch._SILENCE', 120):
            changes = self.kv.watch()
        with ThreadPoolExecutor(1) as threads:
            reader = threads.submit(list, changes)
            while not changes._reading.locked():
                time.sleep(0.001)
            changes.close()
            self.assertEqual(reader.result(30), [])
        self.assertIsNone(changes._connection)

    def test_small_and_large_values_take_the_same_options(self):
        for value in ('small', 'x' * 400_000):
            self.kv.put('a', value, ttl=60.0)
            self.assertIsNotNone(self.kv.get('a').expires_at)
            self.kv.put('a', value, ttl=0)
            self.assertIsNone(self.kv.get('a').expires_at)
            for options in (
                *({'ttl': ttl} for ttl in (1.5, -1, '60', '', True, False, float('nan'))),
                *({'if_revision': revision} for revision in ('', False, [], 0.5, '1')),
                *({'tags': tags} for tags in ('', [], {'a': 1}, {'a': None}, {1: 'a'}, {'a=b': 'c'}, {'': 'a'})),
            ):
                with self.subTest(options), self.assertRaisesRegex(KvError, '^INVALID_ARGUMENT'):
                    self.kv.put('b', value, **options)
            with self.assertRaisesRegex(TypeError, 'tll'):
                self.kv.put('b', value, tll=60)
            with self.assertRaisesRegex(KvError, 'a key must be a str, not bytes'):
                self.kv.put(b'b', value)
        self.assertIsNone(self.kv.get('b'))

    def test_a_misspelled_option_of_a_write_is_refused(self):
        kv, change = self.kv, self.kv.transaction()
        for write, *arguments in (
            *((each, 'a', 1) for each in (kv.put, kv.increment, change.put, change.increment)),
            *((each, 'a') for each in (kv.delete, kv.delete_range, kv.lock, change.delete)),
            (kv.put_many, {'a': 1}),
            (kv.patch, 'a', {}),
            (kv.update, 'a', str),
            (kv.lease, 10),
        ):
            for name in inspect.signature(write).parameters:
                with self.assertRaisesRegex(TypeError, f'{name}x'):
                    write(*arguments, **{f'{name}x': 1})
        self.assertEqual(kv.count(), 0)

    def test_an_argument_that_would_be_misread_is_refused(self):
        for cause, call in (
            ('a prefix must be a str', lambda: list(self.kv.list(None))),
            ('a prefix must be a str', lambda: self.kv.watch(5)),
            ('a list of keys', lambda: self.kv.get_many('abc')),
            ('a key must be a str', lambda: self.kv.get(None)),
            ('an integer', lambda: self.kv.increment('n', 1.5)),
            ('from_revision', lambda: self.kv.watch(from_revision=1.5)),
            ('cannot be written as JSON', lambda: self.kv.put('a', {'n': float('nan')})),
            ('a list of keys', lambda: self.kv.delete_many('abc')),
            ('a dict of keys', lambda: self.kv.put_many([('a', 1)])),
            ('a key must be a str', lambda: self.kv.put_many({'a': 1, 2: 2})),
            ('content_type', lambda: self.kv.put('a', 1, content_type='')),
            ('lease must be', lambda: self.kv.put('a', 1, lease=0)),
            ('end is empty', lambda: self.kv.delete_range('a', end='')),
            ('start is empty', lambda: self.kv.delete_range('a', start='')),
            ('prefix is empty', lambda: self.kv.delete_range('', end='b')),
            ('prefix is None', lambda: self.kv.delete_range(None, end='b')),
            ('start is None', lambda: self.kv.delete_range('a', start=None)),
            ('end is None', lambda: self.kv.delete_range('a', end=None)),
            ('if_revision is None', lambda: self.kv.put('a', 1, if_revision=None)),
            ('if_revision is None', lambda: self.kv.patch('a', {}, if_revision=None)),
            ('if_revision is None', lambda: self.kv.delete('a', if_revision=None)),
            ('namespace is empty', lambda: KvClient(GONE, namespace='')),
            ('prefix', lambda: self.kv.delete_range()),
            ('prefix', lambda: self.kv.watch('a', start='b')),
            ('reverse', lambda: self.kv.list(reverse='no')),
            ('limit', lambda: self.kv.keys(limit=-1)),
            ('revisions begin at 1', lambda: self.kv.get('a', revision=0)),
            ('consistency', lambda: self.kv.get('a', consistency='strong')),
            ('not a valid time to live', lambda: self.kv.expire('a', 0)),
            ('must be a function', lambda: self.kv.update('a', 1)),
            ('needs the revision', lambda: self.kv.transaction().check('a', None)),
            ('guard takes a lock', lambda: self.kv.transaction().guard('a')),
            ('1 second or more', lambda: self.kv.lease(0)),
            ('at most half', lambda: self.kv.lease(10, margin=6)),
            ('wait must be', lambda: self.kv.lock('a', wait=True)),
            ('the namespace is empty', lambda: self.kv.namespace('')),
            ('a namespace must be a str', lambda: KvClient(GONE, namespace=None)),
            *(('timeout', lambda each=each: KvClient(GONE, timeout=each)) for each in (0, -1, None, '5', True)),
            *(
                ('not the address', lambda each=each: KvClient(each))
                for each in ('', f'htps://{GONE}', f'http://{GONE}/kv', f'{GONE},{GONE}', f'http://{GONE}?namespace=a')
            ),
            ('has a username', lambda: KvClient(f'http://ann:secret@{GONE}')),
            ('nothing would be encrypted', lambda: KvClient(GONE, tls=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))),
            ('ssl.SSLContext', lambda: KvClient(f'https://{GONE}', tls=True)),
            ('both given', lambda: KvClient(GONE, token='t', user=('ann', 'secret'))),
            ('user must be', lambda: KvClient(GONE, user='ab')),
            ('line break', lambda: KvClient(GONE, token='secret\n')),
            ('the token must be a str', lambda: KvClient(ADDRESS, token=lambda: b'secret').get('a')),
        ):
            with self.subTest(cause), self.assertRaisesRegex(KvError, f'^INVALID_ARGUMENT: .*{cause}') as raised:
                call()
            self.assertNotIn('secret', str(raised.exception))
        self.assertEqual(list(self.kv.list()), [])

    def test_without_a_gateway_a_call_ends(self):
        kv = KvClient(GONE, timeout=0.2)
        for call in (lambda: kv.get('a'), lambda: kv.put('a', 1), lambda: kv.watch()):
            with self.assertRaises(KvError) as raised:
                call()
            self.assertEqual(raised.exception.code, 'UNAVAILABLE')


if __name__ == '__main__':
    unittest.main()
