/** Feeds damaged bytes to the decoders of queries and their results. */
import { join } from 'node:path';
import { decodeQuota } from '@kvstore/features/quotas/apply';
import { encodeUtf8, type LogTimeMs, type Revision } from '@kvstore/std';
import { changes, history, hostileBytes, lease, range } from '@kvstore/testing';
import { quota } from '../features/definitions.test-support.ts';
import { encodeIndexSpec } from '../formats/index-spec.ts';
import { addIndex, ask, indexQuery } from '../features/indexes.test-support.ts';
import { del, put, TestMachine } from '../machine.test-support.ts';
import { decodeQuery, decodeResult, encodeQuery, type Query } from './query.ts';

const corpus = join(import.meta.dirname, '../../testdata/hostile');
const at = { revision: 3 as Revision, logTime: 1_700_000_000_000 as LogTimeMs };
const key = encodeUtf8('a');
const usage = {
  kind: 'usage',
  namespace: 'default',
  prefix: new Uint8Array(0),
  delimiter: encodeUtf8('/'),
} as const;

const indexed = new TestMachine();
indexed.raise();
indexed.run([addIndex('i', ['each:/n']), put('a', '{"n":["x","y"]}')]);
const { spec, readyAt } = ask(indexed, indexQuery('i'));
const build = { namespace: 'default', name: 'i', body: encodeIndexSpec(spec!), readyAt };
const liveReads: readonly Query[] = [
  {
    kind: 'index-changes',
    build,
    terms: { from: key, to: Uint8Array.of(0xff) },
    changes: changes(0),
  },
  { kind: 'index-terms', build, at: undefined, versions: [{ key, revision: at.revision }] },
];
for (const query of liveReads) {
  hostileBytes(`${query.kind} result`, {
    samples: [indexed.machine.query(query, () => false)],
    decode: (bytes) => decodeResult(query.kind, bytes),
    corpus,
  });
}

hostileBytes('query', {
  samples: [
    encodeQuery(range()),
    encodeQuery(range({ to: key, give: 'keys', reverse: true, delimiter: key, at, resumeAt: key })),
    encodeQuery(history('a', { below: at.revision })),
    encodeQuery(changes()),
    encodeQuery(changes(2, { namespace: 'default', from: key, to: encodeUtf8('b') })),
    encodeQuery({ kind: 'retention' }),
    encodeQuery({ kind: 'time', time: 9 as LogTimeMs }),
    encodeQuery({ kind: 'chunk', upload: 9, n: 3 }),
    encodeQuery({ kind: 'namespaces', at: undefined, resumeAt: undefined }),
    encodeQuery(lease(9)),
    encodeQuery({ ...lease(9), lease: -9n, withoutKeys: true }),
    encodeQuery({ kind: 'leases', namespace: 'a', from: 9 }),
    encodeQuery({ kind: 'compaction', namespace: 'a' }),
    encodeQuery(range({ give: 'attributes', at, countsRest: true })),
    encodeQuery({ kind: 'active', namespace: 'a', after: { stamp: 3, key } }),
    encodeQuery(indexQuery('a', { equal: ['b'], from: '', to: 'c', at, resumeAt: key })),
    encodeQuery({ ...usage, at, resumeAt: key }),
    encodeQuery({ kind: 'folder-usage', namespace: 'a', prefix: 'b/', folder: key }),
    encodeQuery({ kind: 'definitions', prefix: ['quota', 'a'], resumeAt: key }),
    encodeQuery({ kind: 'namespaces', at, resumeAt: { namespace: 'default', key } }),
    ...liveReads.map(encodeQuery),
  ],
  decode: decodeQuery,
  encode: encodeQuery,
  corpus,
});

const machine = new TestMachine();
machine.run([put('a', 'value'), put('b/c', ''), put('d', 'gone'), del('d')]);
machine.run([put('a', 'value', { namespace: 'other', tags: [{ name: 'tag', value: '' }] })]);

function results(...queries: readonly Query[]): Uint8Array[] {
  return queries.map((query) => machine.machine.query(query, () => false));
}

hostileBytes('range result', {
  samples: results(
    range({ prefix: key }),
    range({ prefix: key, give: 'attributes' }),
    range({ delimiter: encodeUtf8('/'), give: 'keys', limit: 2 }),
    range({ at: { ...at, revision: 99 as Revision } }),
  ),
  decode: (bytes) => decodeResult('range', bytes),
  corpus,
});
hostileBytes('changes result', {
  samples: results(changes(), changes(0), changes(0, { bytesMax: 1 }), changes(99)),
  decode: (bytes) => decodeResult('changes', bytes),
  corpus,
});
hostileBytes('history result', {
  samples: results(history('d'), history('a', { limit: 1 })),
  decode: (bytes) => decodeResult('history', bytes),
  corpus,
});
hostileBytes('namespaces result', {
  samples: results({ kind: 'namespaces', at: undefined, resumeAt: undefined }),
  decode: (bytes) => decodeResult('namespaces', bytes),
  corpus,
});
hostileBytes('usage result', {
  samples: results({ ...usage, at: undefined, resumeAt: undefined }),
  decode: (bytes) => decodeResult('usage', bytes),
  corpus,
});
hostileBytes('retention result', {
  samples: results({ kind: 'retention' }),
  decode: (bytes) => decodeResult('retention', bytes),
  corpus,
});

const staged = new TestMachine();
staged.raise();
const upload = staged.upload(['ab', 'c']);
hostileBytes('chunk result', {
  samples: [0, 2].map((n) => staged.machine.query({ kind: 'chunk', upload, n }, () => false)),
  decode: (bytes) => decodeResult('chunk', bytes),
  corpus,
});

const leased = new TestMachine();
leased.raise();
const write = { namespace: 'default', principal: '', idempotencyKey: undefined, digest: 0 };
const [granted] = leased.run([{ kind: 'lease-grant', ...write, ttlMs: 5_000 }]);
const id = granted?.kind === 'leased' ? granted.lease : 0;
leased.run([put('a', '', { lease: id }), put('b', '', { lease: id })]);
hostileBytes('lease result', {
  samples: [lease(id), lease(1)].map((query) => leased.machine.query(query, () => false)),
  decode: (bytes) => decodeResult('lease', bytes),
  corpus,
});

leased.run([{ kind: 'lease-grant', ...write, ttlMs: 5_000, wide: { id: -9n } }]);
hostileBytes('leases result', {
  samples: [leased.machine.query({ kind: 'leases', namespace: 'default', from: 0 }, () => false)],
  decode: (bytes) => decodeResult('leases', bytes),
  corpus,
});

leased.run([quota({ keys: 5 })]);
hostileBytes('definitions result', {
  samples: [
    leased.machine.query({ kind: 'definitions', prefix: [], resumeAt: undefined }, () => false),
  ],
  decode(bytes) {
    const result = decodeResult('definitions', bytes);
    return 'definitions' in result ? result.definitions.map(decodeQuota) : result;
  },
  corpus,
});
