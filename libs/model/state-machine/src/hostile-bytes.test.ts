/** Feeds damaged bytes to every decoder of this lib. */
import { join } from 'node:path';
import {
  ByteWriter,
  DecodeError,
  encodeUtf8,
  logIndex,
  type LogTimeMs,
  type Revision,
} from '@kvstore/std';
import { hostileBytes } from '@kvstore/testing';
import { ExpiryIndex } from './expiry/expiry-index.ts';
import { decodeExpiryKey, expiryKey, ExpiryKind } from './expiry/expiry-keys.ts';
import { FeatureLevelError } from './feature-level.ts';
import { IdempotencyTable } from './sessions/idempotency-table.ts';
import { decodeLease, encodeLease } from './leases/lease-table.ts';
import { MemoryStore } from './keys/memory-store.test-support.ts';
import { decodeMirrorItems, type MirrorItem, writeMirrorItem } from './formats/mirror-items.ts';
import {
  decodeIdentity,
  idempotencyTableKey,
  identityOf,
  META_KEY,
  newestVersionKey,
  RETENTION_KEY,
} from './keys/ordered-keys.ts';
import { decodeOutcomes, encodeOutcomes } from './outcomes/outcome-codec.ts';
import type { BatchOutcome } from './outcomes/outcome.ts';
import { Retention } from './history/retention.ts';
import { decodeSession, encodeSession } from './sessions/session-table.ts';
import {
  decodeRecord,
  encodeTombstone,
  encodeValueRecord,
  readLiveVersion,
  type StoredRecord,
} from './records/stored-record.ts';
import { SystemState } from './system-state.ts';
import { decodeUpload, encodeUpload } from './uploads/upload-table.ts';

const corpus = join(import.meta.dirname, '../testdata/hostile');
const revision = 7 as Revision;
const time = 1_700_000_000_000 as LogTimeMs;

const written = {
  version: 3,
  createRevision: revision,
  createdAt: time,
  updatedAt: time,
  expiresAt: undefined,
};

const outcomes: readonly BatchOutcome[] = [
  {
    kind: 'applied',
    outcomes: [
      {
        kind: 'put',
        revision,
        version: 3,
        createRevision: revision,
        createdAt: time,
        updatedAt: time,
        expiresAt: time,
      },
      { kind: 'deleted', revision, existed: true },
      { kind: 'session-registered', session: 9 },
      { kind: 'kept-alive' },
      {
        kind: 'rejected',
        code: 1,
        revision,
        actualModRevision: revision,
        actualVersion: 2,
        detail: 'why é',
      },
      { kind: 'level-raised', level: 2 },
      { kind: 'leased', lease: 5, ttlMs: 10_000, expiresAt: time },
      { kind: 'leased', lease: 5, ttlMs: 10_000, expiresAt: time, wide: { id: -5n, revision } },
      { kind: 'marked', revision },
      {
        kind: 'nested',
        before: { revision, logTime: time },
        revision,
        branches: [true, false],
        deleted: [0, 3],
      },
      { kind: 'lease-revoked', revision, deleted: 2 },
      { kind: 'range-deleted', revision, deleted: 3, before: revision, next: encodeUtf8('k') },
      {
        kind: 'transaction',
        revision,
        succeeded: false,
        failed: [{ place: 1, modRevision: revision, version: 4 }],
        results: [
          { kind: 'put', ...written },
          { kind: 'added', value: -5, ...written },
          { kind: 'deleted', existed: true },
          { kind: 'got', modRevision: revision },
        ],
      },
      {
        kind: 'retained',
        revision,
        oldest: revision,
        oldestAt: time,
        ageMs: 120_000,
        revisions: 0,
      },
      { kind: 'upload', upload: 9, chunks: 2, bytes: 12 },
      { kind: 'access-set', access: 3 },
      { kind: 'mirrored', turn: 3 },
      { kind: 'definition-changed', version: 3, existed: true },
    ],
  },
  { kind: 'session-expired' },
  { kind: 'stale' },
  { kind: 'window-exceeded' },
];
hostileBytes('outcomes', {
  samples: outcomes.map(encodeOutcomes),
  decode: decodeOutcomes,
  encode: encodeOutcomes,
  corpus,
});

const at = { namespace: 'shop', key: encodeUtf8('k') };
const content = {
  value: at.key,
  contentType: 'a/b',
  tags: [],
  expiresAt: 9,
  contentEncoding: 'gzip',
};
const items: readonly MirrorItem[] = [
  { kind: 'put', ...at, content },
  { kind: 'put-chunks', ...at, content, bytes: 9, checksum: 7 },
  { kind: 'put-upload', ...at, content, bytes: 9, checksum: 7, upload: 5 },
  { kind: 'delete', ...at, hasExpired: true },
  { kind: 'chunk', namespace: 'shop', bytes: at.key },
  { kind: 'commit', revision },
  { kind: 'copied', place: 'p' },
  { kind: 'sweep', namespace: 'shop', from: at.key },
  { kind: 'progress', sourceRevision: revision, syncedAt: 1, drained: 2, problem: 'é' },
  { kind: 'retention', rule: { ageMs: 1, revisions: 2 } },
  { kind: 'definition', id: { kind: 'a', namespace: '', name: 'b' }, body: at.key },
];
function encodeItems(all: readonly MirrorItem[]): Uint8Array {
  const writer = new ByteWriter();
  for (const item of all) writeMirrorItem(writer, item);
  return writer.finish();
}
hostileBytes('mirror items', {
  samples: items.map((item) => encodeItems([item])),
  decode: decodeMirrorItems,
  refusalOf: (all) => (all.length === 1 ? undefined : 'not one item'),
  encode: encodeItems,
  corpus,
});

const records: readonly StoredRecord[] = [
  {
    kind: 'value',
    modRevision: revision,
    createRevision: revision,
    version: 1,
    createdAt: time,
    updatedAt: time,
    expiresAt: time,
    contentType: 'text/plain',
    tags: [
      { name: 'a', value: 'é' },
      { name: 'b', value: '' },
    ],
    value: encodeUtf8('value'),
  },
  {
    kind: 'value',
    modRevision: revision,
    ...written,
    contentType: 'text/plain',
    tags: [],
    value: encodeUtf8('value'),
    contentEncoding: 'gzip',
    lease: 12,
    leaseAlias: -(2n ** 63n),
    checksum: 0xffff_ffff,
  },
  {
    kind: 'value',
    modRevision: revision,
    ...written,
    contentType: 'text/plain',
    tags: [],
    value: new Uint8Array(0),
    chunks: { upload: 9, count: 2, bytes: 500_000 },
  },
  { kind: 'tombstone', modRevision: revision, cause: 'delete', removedAt: time },
  { kind: 'tombstone', modRevision: revision, cause: 'expire', removedAt: time },
];
const encodeRecord = (record: StoredRecord): Uint8Array =>
  record.kind === 'value'
    ? encodeValueRecord(record)
    : encodeTombstone(record.modRevision, record.cause, record.removedAt);
hostileBytes('stored record', {
  samples: records.map(encodeRecord),
  decode: (bytes) => {
    const record = decodeRecord(bytes);
    const version = readLiveVersion(bytes);
    if (version?.modRevision !== (record.kind === 'value' ? record.modRevision : undefined)) {
      throw new Error('apply reads another record than clients do');
    }
    return record;
  },
  encode: encodeRecord,
  corpus,
});
hostileBytes('version fields', {
  samples: records.map(encodeRecord),
  decode: readLiveVersion,
  isOpenEnded: true,
  corpus,
});

hostileBytes('identity', {
  samples: [identityOf(newestVersionKey('default', Uint8Array.of(0x61, 0, 0xff, 1)))],
  decode: decodeIdentity,
  encode: ({ namespace, key }) => identityOf(newestVersionKey(namespace, key)),
  corpus,
});

test('an identity decodes even if its namespace exceeds every limit', () => {
  const identity = new Uint8Array(200_005).fill(0x61);
  identity.set([0, 1, 0x6b, 0, 1], 200_000);
  expect(decodeIdentity(identity).namespace).toHaveLength(200_000);
});

hostileBytes('expiry key', {
  samples: [
    expiryKey(time, ExpiryKind.key, encodeUtf8('identity')),
    expiryKey(time, ExpiryKind.session, new Uint8Array(8)),
    expiryKey(time, ExpiryKind.idempotency, encodeUtf8('table key')),
  ],
  decode: decodeExpiryKey,
  encode: ({ dueAt, kind, id }) => expiryKey(dueAt, kind, id),
  isOpenEnded: true,
  corpus,
});

hostileBytes('lease', {
  samples: [{ owner: undefined }, { owner: 'alice' }, { owner: 'alice', wideId: -4n }].map((more) =>
    encodeLease({
      id: 4,
      namespace: 'default',
      ttlMs: 30_000,
      expiresAt: time,
      indexedAt: time,
      keys: 2,
      ...more,
    }),
  ),
  decode: (bytes) => decodeLease(4, bytes),
  encode: encodeLease,
  corpus,
});

const upload = { id: 4, namespace: 'default', chunks: 2, bytes: 12, dueAt: time };
hostileBytes('upload', {
  samples: [encodeUpload(upload)],
  decode: (bytes) => decodeUpload(upload.id, bytes),
  encode: encodeUpload,
  corpus,
});

const session = {
  id: 4,
  ttlMs: 30_000,
  expiresAt: time,
  doneBelow: 2,
  highestBatchNo: 5,
  pausedAtBatchNo: 0,
  changed: false,
};
hostileBytes('session', {
  samples: [encodeSession(session)],
  decode: (bytes) => decodeSession(session.id, bytes),
  encode: encodeSession,
  corpus,
});

function saved(state: SystemState): Uint8Array {
  const store = new MemoryStore();
  state.save(store);
  return (store.get(META_KEY) as Uint8Array).slice();
}

const state = new SystemState();
state.appliedIndex = logIndex(12);
state.keys = 3;
hostileBytes('system state', {
  samples: [saved(state)],
  decode: (bytes) => {
    const store = new MemoryStore();
    store.put(META_KEY, bytes.slice());
    return SystemState.load(store);
  },
  encode: saved,
  refusals: [DecodeError, FeatureLevelError],
  corpus,
});

hostileBytes('stored retention', {
  samples: [new Uint8Array(24).fill(1, 20)],
  decode: (bytes) => {
    const store = new MemoryStore();
    store.put(RETENTION_KEY, bytes.slice());
    const state = new SystemState();
    return new Retention(store, state, () => ({ heldRevisions: () => [], historyDropped() {} }))
      .retained;
  },
  corpus,
});

const tableKey = idempotencyTableKey('anonymous', 'default', 'once');
hostileBytes('remembered outcome', {
  samples: [Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 5, 0, 0, 0, 0, 0, 0, 0, 9, 4)],
  decode: (bytes) => {
    const store = new MemoryStore();
    store.put(tableKey, bytes.slice());
    return new IdempotencyTable(store, new SystemState(), new ExpiryIndex(store)).find(tableKey);
  },
  refusalOf: (remembered) => (remembered === undefined ? 'past its end' : undefined),
  isOpenEnded: true,
  corpus,
});
