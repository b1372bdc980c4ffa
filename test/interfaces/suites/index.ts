/** The client interface suites, which run against every kind of store. */
import { KvClient } from '@kvstore/client';
import { type Store, type StoreKind, storeForTests } from '../../support/store.ts';
import { testAnalytics } from './analytics.ts';
import { testCollections } from './client-collections.ts';
import { testClient } from './client.ts';
import { testPatches } from './patches.ts';
import { testLargeValues } from './client-large-values.ts';
import { testExamplesOf } from './examples.ts';
import { testGraphql } from './graphql.ts';
import { testGrpc } from './grpc.ts';
import { testIndexes } from './indexes.ts';
import { testLeases } from './leases.ts';
import { testRecipes } from './recipes.ts';
import { testRest } from './rest.ts';
import { testSessions } from './sessions.ts';

const SUITES: Readonly<Record<string, (store: Store) => void>> = {
  REST: testRest,
  gRPC: testGrpc,
  GraphQL: testGraphql,
  indexes: testIndexes,
  'leases and locks': testLeases,
  'analytics, time series, graphs and CSV': testAnalytics,
  'the client in TypeScript': testClient,
  'merge patches': testPatches,
  'its collections': testCollections,
  'its recipes': testRecipes,
  'its large values': testLargeValues,
  'its sessions': testSessions,
  schemas: (store) =>
    testExamplesOf(['docs/build/schemas.md', 'docs/reference/schema-rules.md'], store),
};

/** Each suite begins with no keys. */
export function testAllInterfaces(kind: StoreKind): void {
  const store = storeForTests(kind);
  describe.each(Object.entries(SUITES))('%s', (_name, suite) => {
    beforeAll(() => removeAllKeys(new KvClient(store.endpoints)));
    suite(store);
  });
}

async function removeAllKeys(kv: KvClient): Promise<void> {
  const { namespaces = [] } = await kv.call('Namespaces', {});
  for (const { name } of namespaces) await kv.namespace(String(name)).deleteRange({ start: '\0' });
}
