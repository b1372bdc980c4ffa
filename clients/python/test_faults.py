"""What a program is told when answers are lost and requests are refused. They need a node: KVSTORE_REST is its address."""

import json
import socket
import ssl
import threading
import time
import unittest
import uuid
from contextvars import ContextVar
from email.utils import formatdate
from unittest.mock import Mock, patch

from faulty_proxy import FaultyProxy, fail_last_item, lose_answer, pass_on, refuse, refuse_as_store
from kvstore import KvClient, KvError
from test_kvstore import ADDRESS

LARGE = 'x' * 400_000


@unittest.skipUnless(ADDRESS, 'KVSTORE_REST is not set')
class BehindProxy(unittest.TestCase):
    def setUp(self):
        self.proxy = FaultyProxy(ADDRESS)
        self.addCleanup(self.proxy.close)
        self.namespace = f'python-{uuid.uuid4().hex[:8]}'
        self.kv = self.client()

    def client(self, token=None):
        return KvClient(self.proxy.address, namespace=self.namespace, timeout=60, token=token)

    def failure(self, faults, call, *arguments, **options):
        self.proxy.faults = faults
        with self.assertRaises(KvError) as raised:
            call(*arguments, **options)
        return raised.exception


class Writes(BehindProxy):
    def test_only_the_refusal_of_an_older_gateway_asks_for_an_upgrade(self):
        self.assertIn('upgrade the gateway', str(self.failure([refuse_as_store('INVALID_ARGUMENT')], self.kv.put, 'a', 1)))
        self.assertNotIn('upgrade', str(self.failure([], self.kv.count, revision=2**40)))

    def test_a_page_of_another_server_is_no_success(self):
        kv = KvClient(self.proxy.address, timeout=0.05)
        for page in (b'', b'<html>', b'null', b'{"status": "ok", "revision": "5aa8b6e"}'):
            faults = [lambda exchange, page=page: exchange.answer(200, {}, page)] * 100
            for call in (kv.get, kv.delete, kv.watch, lambda key: kv.put(key, 1), lambda key: kv.expire(key, 60)):
                self.assertIn(self.failure(list(faults), call, 'a').code, ('UNAVAILABLE', 'COMMIT_UNKNOWN'))

    def test_a_redirect_is_named(self):
        moved = [lambda exchange: exchange.answer(301, {'location': 'https://kv.test/?state=secret'}, b'')]
        self.assertIn('a redirect to https://kv.test/:', str(self.failure(moved, self.kv.put, 'a', 1)))

    def test_a_refused_retry_leaves_the_outcome_unknown(self):
        refusals = [refuse(302), refuse(403), refuse(404), refuse(429, '3600'), refuse_as_store('PERMISSION_DENIED')]
        for refusal in refusals:
            error = self.failure([lose_answer, refusal], self.kv.increment, 'n')
            self.assertEqual(error.code, 'COMMIT_UNKNOWN')
            self.assertNotIn('Nothing was', str(error))
        self.assertEqual(self.kv.counter('n').get(), len(refusals))

    def test_a_token_function_that_fails_at_the_retry_leaves_the_outcome_unknown(self):
        kv = self.client(Mock(side_effect=['token', RuntimeError()]))
        self.assertEqual(self.failure([lose_answer], kv.increment, 'n').code, 'COMMIT_UNKNOWN')

    def test_an_internal_error_leaves_the_outcome_of_a_write_unknown(self):
        internal = refuse_as_store('INTERNAL')
        self.assertEqual(self.failure([internal], self.kv.increment, 'n').code, 'COMMIT_UNKNOWN')
        self.assertEqual(self.failure([internal], self.kv.put_many, {'a': 1}).unknown, ['a'])
        self.assertEqual(self.failure([internal], self.kv.get, 'n').code, 'INTERNAL')

    def test_a_remembered_outcome_is_final(self):
        self.proxy.faults = [lose_answer, refuse(429), refuse(408), refuse(200)]
        self.assertEqual(self.kv.increment('n'), 1)
        self.assertEqual(self.failure([lose_answer], self.kv.put, 'n', 1, if_revision=0).code, 'CONDITION_FAILED')
        self.assertEqual(self.failure([lose_answer], self.kv.put, 'n', 1, lease=99_999).code, 'LEASE_NOT_FOUND')

    def test_a_retry_waits_as_long_as_a_proxy_asks(self):
        self.proxy.faults = [refuse(429, '7')]
        with patch('time.sleep') as sleep:
            self.kv.put('a', 1)
        self.assertAlmostEqual(sleep.call_args.args[0], 7)
        tomorrow = formatdate(time.time() + 86_400, usegmt=True)
        self.assertEqual(self.failure([refuse(429, tomorrow)], self.kv.put, 'a', 2).code, 'UNAVAILABLE')

    def test_a_transaction_whose_large_value_cannot_be_read_says_that_it_was_applied(self):
        self.kv.put('a', LARGE)
        error = self.failure([pass_on, refuse(403)], self.kv.transaction().get('a').delete('a').commit)
        self.assertRegex(str(error), '^COMMIT_UNKNOWN: the transaction was applied')

    def test_a_transaction_returns_more_values_than_fit_in_its_answer(self):
        keys, change = [str(n) for n in range(15)], self.kv.transaction()
        for key in keys:
            self.kv.put(key, key.ljust(300_000))
            change.get(key).delete(key)
        change.commit()
        self.assertEqual([each.value.rstrip() for each in change.results[::2]], keys)

    def test_a_large_value_is_read_with_a_weak_etag(self):
        self.kv.put('a', LARGE)
        change = self.kv.transaction().get('a').delete('a')
        change.commit()
        self.assertTrue(change.results[0].value == LARGE)


class Connections(unittest.TestCase):
    """Faults of connections. The server gives each connection to the next function of `serve`."""

    def client(self, *serve, **options):
        listener = socket.create_server(('127.0.0.1', 0))
        self.addCleanup(listener.close)
        self.accepted = []

        def accept():
            for each in serve:
                self.accepted.append(listener.accept()[0])
                self.addCleanup(self.accepted[-1].close)
                each(self.accepted[-1])

        threading.Thread(target=accept, daemon=True).start()
        scheme = 'https' if 'tls' in options else 'http'
        return KvClient(f'{scheme}://127.0.0.1:{listener.getsockname()[1]}', **options)

    @staticmethod
    def entry(value):
        entry = {'key': 'k', 'value': value, 'content_type': 'text/plain', 'mod_revision': 1}
        body = json.dumps({'results': [{'status': 'ok', **entry}], 'revision': 1})
        return f'HTTP/1.1 200 OK\r\ncontent-length: {len(body)}\r\n\r\n{body}'.encode()

    def answer_once(self, value):
        return lambda connection: (connection.recv(65536), connection.sendall(self.entry(value)))

    def test_bytes_on_an_idle_connection_answer_no_later_request(self):
        kv = self.client(self.answer_once('ann'), self.answer_once('bob'))
        kv.get('ann')
        self.accepted[0].sendall(self.entry('ann'))
        self.assertEqual(kv.get('bob').value, 'bob')

    def test_a_silently_dropped_connection_leaves_time_for_a_retry(self):
        kv = self.client(self.answer_once('first'), self.answer_once('second'), timeout=4)
        # The gateway is known as quick, however busy this machine is.
        with patch('time.monotonic', return_value=0):
            kv.get('k')
        self.assertEqual(kv.get('k').value, 'second')

    def test_a_write_whose_handshake_fails_was_not_applied(self):
        kv = self.client(lambda connection: connection.close(), tls=ssl.create_default_context(), timeout=0.2)
        with self.assertRaises(KvError) as raised:
            kv.put('k', 1)
        self.assertEqual(raised.exception.code, 'UNAVAILABLE')

    def test_a_write_without_a_client_certificate_was_not_applied(self):
        alert = ssl.SSLError(1, '[SSL: TLSV13_ALERT_CERTIFICATE_REQUIRED] tlsv13 alert certificate required')
        with patch('http.client.HTTPConnection.getresponse', side_effect=alert), self.assertRaises(KvError) as raised:
            self.client(lambda connection: None).put('k', 1)
        self.assertEqual([raised.exception.code, raised.exception.reason], ['UNAUTHENTICATED', 'client-certificate'])


class Batches(BehindProxy):
    def test_an_unknown_item_is_applied_once(self):
        for at, fault in enumerate((lose_answer, fail_last_item('COMMIT_UNKNOWN'))):
            self.proxy.faults = [fault, fail_last_item('RATE_LIMITED')]
            revisions = self.kv.put_many({f'{at}/a': 1, f'{at}/b': 2})
            self.assertEqual([(each.revision, each.version) for each in self.kv.list(f'{at}/')], [(each, 1) for each in revisions])

    def test_a_token_function_that_fails_midway_does_not_hide_the_keys_that_are_done(self):
        for faults, values in (
            ([], {'a': 1, 'b': LARGE}),
            ([], {str(n): n for n in range(1001)}),
            ([fail_last_item('RATE_LIMITED')], {'a': 1, 'b': 2}),
        ):
            cause = RuntimeError()
            error = self.failure(faults, self.client(Mock(side_effect=['token', cause])).put_many, values)
            self.assertEqual([error.done, error.unknown, error.__cause__], [list(values)[:-1], [], cause])

    def test_an_error_names_the_keys_that_are_done_or_unknown(self):
        for faults, *expected in (
            ([lose_answer, refuse(403)], 'COMMIT_UNKNOWN', [], ['a', 'b']),
            ([lose_answer, fail_last_item('PERMISSION_DENIED')], 'COMMIT_UNKNOWN', ['a'], ['b']),
            ([fail_last_item('COMMIT_UNKNOWN'), refuse(403)], 'COMMIT_UNKNOWN', ['a'], ['b']),
            ([fail_last_item('QUOTA_EXCEEDED')], 'QUOTA_EXCEEDED', ['a'], []),
            ([pass_on, refuse_as_store('QUOTA_EXCEEDED')], 'QUOTA_EXCEEDED', ['a', 'b'], []),
        ):
            error = self.failure(faults, self.kv.put_many, {'a': 1, 'b': 2, 'c': LARGE})
            self.assertEqual([error.code, error.done, error.unknown], expected)
            self.assertNotIn('Nothing was', str(error))

    def test_only_the_items_that_a_rate_limit_refused_are_sent_again(self):
        self.proxy.faults = [fail_last_item('RATE_LIMITED')]
        self.kv.put_many({'a': 1, 'b': 2})
        self.assertEqual([each['key'] for each in json.loads(self.proxy.requests[-1].body)['entries']], ['b'])

    def test_a_call_that_has_begun_waits_for_a_rate_limit_beyond_its_timeout(self):
        limited, values = refuse_as_store('RATE_LIMITED', '3600'), {str(each): each for each in range(1001)}
        for call in (self.kv.put_many, self.kv.get_many, self.kv.delete_many):
            self.assertEqual(self.failure([limited], call, values).code, 'RATE_LIMITED')
            self.proxy.faults = [pass_on, limited]
            with patch('time.sleep'):
                self.assertTrue(all(call(values)))


class WatchesAndLeases(BehindProxy):
    def setUp(self):
        super().setUp()
        self.token_faults = []
        for faster in (patch('kvstore._watch._RECONNECT_PAUSE', 0.01), patch('kvstore._lease._RENEWALS', 30_000)):
            faster.start()
            self.addCleanup(faster.stop)

    def faulty_token(self):
        return self.token_faults.pop()() if self.token_faults else 'token'

    def fail_and_hang(self):
        test_ended = threading.Event()
        self.addCleanup(test_ended.set)
        self.token_faults = [test_ended.wait, Mock(side_effect=RuntimeError())]

    def assert_resumes(self, watch):
        watch._socket.shutdown(socket.SHUT_RDWR)
        KvClient(ADDRESS, namespace=self.namespace).put('a', 1)
        self.assertEqual(next(watch).key, 'a')

    def assert_renewed(self, lease):
        renewed_until = lease._ends_at
        while self.token_faults or lease._ends_at == renewed_until:
            self.assertFalse(lease.lost.wait(0.01))

    def test_a_watch_outlives_faults_of_a_proxy_and_of_the_token_function(self):
        with self.client(self.faulty_token).watch() as watch, self.assertLogs('kvstore'):
            self.proxy.faults = [refuse(404), refuse(429), refuse(502), refuse(200)]
            self.fail_and_hang()
            self.assert_resumes(watch)

    def test_a_lease_that_expires_before_its_answer_is_granted_again(self):
        late = []

        def answer_after_expiry(exchange):
            body = exchange.forward().read()
            late.append(json.loads(body)['lease'])
            direct = KvClient(ADDRESS, namespace=self.namespace, timeout=60)
            direct._api.call('DELETE', f'/leases/{late[0]}')
            clock.offset = 400
            exchange.answer(200, {}, body)

        clock = Mock(offset=0, monotonic=lambda: time.monotonic() + clock.offset)
        self.proxy.faults = [answer_after_expiry]
        with patch('kvstore._lease.time', clock), self.kv.lease(600) as lease:
            self.assertNotIn(lease.id, late)
            self.assert_renewed(lease)

    def test_a_lease_outlives_faults_of_the_token_function(self):
        with self.client(self.faulty_token).lease(600) as lease, self.assertLogs('kvstore'):
            self.fail_and_hang()
            self.assert_renewed(lease)
            self.assert_renewed(lease)

    def test_watches_and_leases_keep_the_context_variables_of_their_creator(self):
        person = ContextVar('person', default='nobody')
        kv = self.client(person.get)
        person.set('ann')
        with kv.watch('a') as watch, kv.lock('lock', ttl=600) as lock:
            person.set('bob')
            self.assert_resumes(watch)
            self.assert_renewed(lock.lease)
        self.assertEqual({each.headers['authorization'] for each in self.proxy.requests}, {'Bearer ann'})

    def test_listings_keep_the_context_variables_of_their_creator(self):
        person = ContextVar('person')
        kv = self.client(person.get)
        person.set('ann')
        kv.put('a', LARGE)
        listings = [kv.list(), kv.keys(), kv.history('a')]
        person.set('bob')
        self.assertEqual([len(list(each)) for each in listings], [1, 1, 1])
        self.assertEqual({each.headers['authorization'] for each in self.proxy.requests}, {'Bearer ann'})

    def test_watches_and_leases_keep_a_thread_local_token(self):
        person = threading.local()
        person.token = 'ann'
        for kv in map(self.client, (lambda: person.token, lambda: getattr(person, 'token', 'nobody'))):
            with kv.watch() as watch, kv.lease(600) as lease:
                self.assert_resumes(watch)
                self.assert_renewed(lease)
        self.assertEqual({each.headers['authorization'] for each in self.proxy.requests}, {'Bearer ann'})


class Locks(BehindProxy):
    def test_data_is_not_written_into_a_lock_without_a_value(self):
        with self.kv.lock('a', ttl=600):
            self.assertRaisesRegex(KvError, 'is a lock', self.kv.namespace(self.namespace).update, 'a', lambda _: 1)
            self.assertRaisesRegex(KvError, 'is a lock', self.kv.put, 'a', 1, ttl='keep')
            self.assertRaisesRegex(KvError, 'is a lock', self.kv.put, 'a', 1)
        self.assertTrue(self.kv.update('a', lambda _: 1))
        with self.kv.lock('leader', ttl=600, value='here'):
            self.assertTrue(self.kv.update('leader', lambda _: 'there'))

    def test_waiting_for_an_ordinary_key_warns(self):
        self.kv.put('a', 1)
        with patch('logging.Logger.warning', lambda *_: self.kv.delete('a')), self.kv.lock('a', ttl=600, wait=30) as lock:
            self.assertTrue(lock.held)

    def test_a_failed_release_does_not_fail_the_block(self):
        with self.assertLogs('kvstore'), self.kv.lock('a', ttl=600) as lock:
            self.proxy.faults = [refuse(404)] * 1000
        self.assertFalse(lock.held)

    def test_a_release_whose_answer_is_lost_succeeds(self):
        lease = self.kv.lease(600)
        self.proxy.faults = [lose_answer]
        lease.release()
