/** Requests that took released nodes down, or were refused by an idle one. Each begins with an empty store. */
import { Limits } from '@kvstore/contract';
import { etcdRange } from './clients.ts';
import { codesOf } from './bursts.ts';
import { PREFIX, times } from './contents.ts';
import { graphqlPost } from './graphql-request.ts';
import { putAll } from './scene.ts';
import { report, type Trial } from './trial.ts';
import { type WatchKind, whileWatching } from './watchers.ts';
import { addIndexes } from './workload.ts';

/** `valueBytesMax`: the largest value that the memory of the store is documented for. */
type Case = (trial: Trial, valueBytesMax: number) => Promise<unknown>;

const keyOf = (n: number, bytes = 0): string => `${PREFIX}${n}-`.padEnd(bytes, 'k');
const TAGGED = JSON.stringify({ tags: times(256, (n) => `t${n}`) });
const tagged = (n: number, keyBytes: number) => ({
  key: keyOf(n, keyBytes),
  value: TAGGED,
  content_type: 'application/json',
});

const HEAVY_TRANSACTION = {
  operations: times(512, (n) => ({ type: 'PUT', ...tagged(n, 40) })),
};

export const KNOWN_CASES = {
  async 'indexes: a transaction of 512 puts under 8 indexes'(trial) {
    await addIndexes(trial, 8);
    await trial.atomicWrite('transaction', () =>
      trial.clients.send('REST', 'Transaction', HEAVY_TRANSACTION),
    );
  },

  async 'transactions: the largest one that replaces a folder'(trial) {
    const { transactionOperationsMax: count } = Limits;
    const entry = (n: number) => ({ key: keyOf(n), value: 'v'.repeat(n < 500 ? 7_500 : 40) });
    await putAll(trial, count, entry);
    const { revision } = await trial.clients.require<{ revision: number }>('List', { limit: 1 });
    const replace = (length: number) => () =>
      trial.clients.send('REST', 'Transaction', {
        if_unchanged: [{ prefix: PREFIX, revision, count }],
        operations: times(length, (n) => ({ type: 'PUT', ...entry(n) })),
      });
    expect((await trial.atomicWrite('too many', replace(count + 1))).code).toBe('INVALID_ARGUMENT');
    expect((await trial.atomicWrite('transaction', replace(count))).code).toBe('OK');
  },

  async 'transactions: 4,096 comparisons with a number'(trial) {
    await putAll(trial, 1, () => ({ key: keyOf(0), value: `1e${'9'.repeat(254)}` }));
    const compare = times(Limits.transactionOperationsMax, () => ({
      key: keyOf(0),
      target: 'VALUE',
      op: 'GREATER',
      decimal: `1e${'9'.repeat(32)}`,
    }));
    const codes = await codesOf(trial, 'compare', 1, () =>
      trial.clients.send('REST', 'Transaction', { compare }),
    );
    expect(codes).toEqual(['OK']);
  },

  async 'indexes: a batch and a range delete of 1,000 long keys'(trial) {
    await addIndexes(trial, 1);
    const entries = times(1_000, (n) => tagged(n, 1_000));
    await trial.step('batch', () => trial.clients.send('REST', 'BatchPut', { entries }));
    // A slow machine may not get through the batch within its time limit.
    const stored = (await trial.keys()).length;
    await putAll(trial, entries.length - stored, (n) => tagged(stored + n, 1_000));
    await trial.deleteAll();
  },

  async 'previous values: a range delete of zero bytes'(trial) {
    await fill(trial, 320, '\0');
    await watch(trial, ['REST'], () => trial.deleteAll());
  },

  async 'previous values: a range delete of text'(trial) {
    await fill(trial, 400, 'text ');
    await watch(trial, ['REST'], () => trial.deleteAll());
  },

  async 'previous values: three watchers on the etcd port'(trial) {
    await fill(trial, 334, 'text ');
    await watch(trial, ['etcd gRPC', 'etcd gRPC', 'etcd gRPC'], async () => {
      await trial.atomicWrite('delete', () =>
        trial.clients.sendEtcd('etcd gRPC', 'DeleteRange', etcdRange(PREFIX)),
      );
      await trial.deleteAll();
    });
  },

  async 'answers: two GraphQL reads of zero bytes'(trial, valueBytesMax) {
    const key = keyOf(0);
    await putAll(trial, 1, () => ({
      key,
      value: '\0'.repeat(Math.min(16_000_000, valueBytesMax)),
    }));
    const request = graphqlPost(JSON.stringify({ query: `{ key(key: "${key}") { text } }` }));
    await codesOf(trial, 'read', 2, () => trial.clients.sendHttp(request));
  },

  async 'answers: 220 MB sorted by value'(trial) {
    await fill(trial, 734, 'text ');
    const range = { ...etcdRange(PREFIX), sort_target: 'VALUE' };
    await trial.step('range', () => trial.clients.sendEtcd('etcd gRPC', 'Range', range));
  },

  async 'input: 32 concurrent puts of 300 KB'(trial) {
    const value = 'v'.repeat(300_000);
    for (let round = 0; round < 5; round++) {
      const codes = await codesOf(trial, 'put', 32, (n) =>
        trial.clients.send('REST', 'Put', { key: keyOf(n), value }),
      );
      expect(codes).toEqual(['OK']);
    }
  },

  async 'refusals: long GraphQL variables with errors'(trial, valueBytesMax) {
    const query = 'mutation ($input: PutInput!) { put(input: $input) { version } }';
    const long = '€'.padEnd(Math.min(3_900_000, valueBytesMax), 'x');
    const unknown = Object.fromEntries(times(50, (n) => [`unknown${n}`, n]));
    for (const fields of [{ text: long, ...unknown }, { [long]: 1 }, { text: [long] }]) {
      const variables = { input: { key: keyOf(0), ...fields } };
      const request = graphqlPost(JSON.stringify({ query, variables }));
      const codes = await codesOf(trial, 'put', 4, () => trial.clients.sendHttp(request));
      expect(codes).toEqual(['INVALID_ARGUMENT']);
    }
  },

  async 'refusals: 100,000 items that match none of 30 alternatives'(trial) {
    const schema = JSON.stringify({ contains: { anyOf: times(30, (n) => ({ const: n + 1 })) } });
    await trial.clients.require('SchemaSet', { prefix: PREFIX, schema });
    const put = { key: keyOf(0), value: JSON.stringify(times(100_000, () => 0)) };
    const codes = await codesOf(trial, 'put', 4, () => trial.clients.send('REST', 'Put', put));
    expect(codes).toEqual(['SCHEMA_VIOLATION']);
  },

  async 'answers: one item of a dense JSON value'(trial, valueBytesMax) {
    const items = Math.min(1_200_000, valueBytesMax) / 2 - 1;
    await putAll(trial, 1, () => ({ key: keyOf(0), value: JSON.stringify(times(items, () => 7)) }));
    const query = `{ key(key: "${keyOf(0)}") { json(pointer: "/5") } }`;
    const request = graphqlPost(JSON.stringify({ query }));
    const { text } = await trial.step('read', () => trial.clients.sendHttp(request));
    expect(text).toBe('{"data":{"key":{"json":7}}}');
  },
} satisfies Readonly<Record<string, Case>>;

function fill(trial: Trial, keys: number, pattern: string): Promise<void> {
  const value = ''.padEnd(300_000, pattern);
  return putAll(trial, keys, (n) => ({ key: keyOf(n), value }));
}

async function watch(
  trial: Trial,
  kinds: readonly WatchKind[],
  work: () => Promise<void>,
): Promise<void> {
  report((await trial.step('watch', () => whileWatching(trial.clients, kinds, work))).join('\n'));
}
