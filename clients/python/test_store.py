"""A client with several endpoints keeps to one store. KVSTORE_REST and KVSTORE_REST_UNRELATED are two unrelated nodes."""

import os
import pickle
import unittest
import uuid

from kvstore import KvClient, KvError
from kvstore._store import ExpectedStore

ADDRESS = os.environ.get('KVSTORE_REST', '')
UNRELATED = os.environ.get('KVSTORE_REST_UNRELATED', '')


@unittest.skipUnless(ADDRESS and UNRELATED, 'KVSTORE_REST or KVSTORE_REST_UNRELATED is not set')
class TwoStores(unittest.TestCase):
    def test_nothing_is_sent_to_either(self):
        key = uuid.uuid4().hex
        for endpoints in [UNRELATED, ADDRESS], [ADDRESS, UNRELATED]:
            kv = KvClient(endpoints)
            for call in lambda: kv.put(key, 'v'), lambda: kv.get(key), lambda: next(kv.watch(key)):
                with self.assertRaisesRegex(KvError, 'WRONG_STORE: the endpoints belong to unrelated stores'):
                    call()
        self.assertEqual([KvClient(each).get(key) for each in (ADDRESS, UNRELATED)], [None, None])

    def test_one_that_was_down_at_first_is_avoided_also_by_a_pickled_client(self):
        kv, key = KvClient([UNRELATED, ADDRESS]), uuid.uuid4().hex
        gateways = kv._api.gateways
        gateways._store.header(lambda gateway, limit: gateways._ask_store(gateway, limit) if gateway else None, 60)
        with self.assertLogs('kvstore', 'WARNING'):
            pickle.loads(pickle.dumps(kv)).put(key, 'v')
        self.assertEqual([KvClient(each).get(key) is None for each in (ADDRESS, UNRELATED)], [False, True])

    def test_a_watch_does_not_resume_in_the_other_one(self):
        with KvClient(ADDRESS).watch(uuid.uuid4().hex) as watch:
            other = KvClient(UNRELATED)
            with other.watch('k') as there:
                watch._api, watch._revision = other._api, there._revision
            watch._disconnect()
            with self.assertRaisesRegex(KvError, 'REVISION_COMPACTED: .* has reached the store'):
                next(watch)

    def test_a_watch_with_current_gets_the_differences_of_the_other_one(self):
        prefix, kv, other = uuid.uuid4().hex, KvClient(ADDRESS), KvClient(UNRELATED)
        kv.put_many({f'{prefix}/both': 1, f'{prefix}/gone': 1})
        other.put(f'{prefix}/both', 2)
        with kv.watch(prefix, current=True) as watch:
            batches = watch.batches()
            next(batches)
            watch._api = other._api
            watch._disconnect()
            events = next(batches).events
        self.assertEqual([(each.type, each.key[-4:]) for each in events], [('put', 'both'), ('delete', 'gone')])


class Reports(unittest.TestCase):
    def surveyed(self, *reports):
        store = ExpectedStore([f'gateway-{i}' for i in range(len(reports))])
        return store, store.header(lambda gateway, _: reports[gateway], 60)

    def test_regions_are_related_through_others(self):
        store, header = self.surveyed('a', 'c,b', 'b,a')
        self.assertEqual(header, 'a,b,c')
        self.assertIsNone(store.refused(0, 'd,c'))
        self.assertEqual(store.header(None, 60), 'd,c,a,b')

    def test_released_gateways_name_no_store(self):
        self.assertEqual(self.surveyed(None, None)[1], 'none')

    def test_a_new_store_is_accepted_when_all_endpoints_serve_it(self):
        store, _ = self.surveyed('a', 'a')
        with self.assertLogs('kvstore', 'WARNING'):
            self.assertEqual(store.refused(0, 'b').code, 'WRONG_STORE')
            store.served()
            self.assertEqual(store.refused(1, 'b').code, 'WRONG_STORE')
            self.assertIsNone(store.refused(0, 'b'))
        self.assertEqual(store.header(None, 60), 'b')
