/** Feeds malformed bytes to every decoder of this lib. */
import { createHmac } from 'node:crypto';
import { join } from 'node:path';
import {
  decodeCommand,
  DEFINITIONS_LEVEL,
  encodeCommand,
  FeatureLevelError,
} from '@kvstore/state-machine';
import {
  ByteWriter,
  chain,
  DecodeError,
  logIndex,
  logTimeMs,
  nodeId,
  revision,
  term,
} from '@kvstore/std';
import { hostileBytes, type HostileDecoder } from '@kvstore/testing';
import { decodeCommitNotice, encodeCommitNotice } from './commit-notice.ts';
import { decodeEarlyReadReply, encodeEarlyReadReply } from './early-read.ts';
import {
  appendCommand,
  beginBatch,
  decodeBatch,
  decodeConfigurationBody,
  decodeEntryBody,
  encodeConfigurationBody,
  encodeEntryBody,
  isProposableBatch,
} from './batch.ts';
import { BEACON, BEACON_TAIL } from './beacon.ts';
import {
  decodeCompareReply,
  decodeCompareRequest,
  encodeCompareReply,
  encodeCompareRequest,
} from './compare.ts';
import { decodeControl, encodeControl } from './control.ts';
import {
  decodeArchived,
  decodeLive,
  decodePull,
  decodePullReply,
  encodeArchived,
  encodeLive,
  encodePull,
  encodePullReply,
} from './entries.ts';
import { decodeFollowerState, encodeFollowerState } from './follower-state.ts';
import { decodeBeacon } from './legacy-frames.ts';
import { decodeReport, encodeReport } from './report.ts';
import { FrameCodec, FrameKind } from './frame.ts';
import { decodeHello, type Hello } from './hello.ts';
import { Limits } from './limits.ts';
import { decodeAnnouncement, encodeAnnouncement } from './commit-announcement.ts';
import {
  decodeOutcomesFrame,
  decodeOutcomesQuery,
  encodeOutcomesFrame,
  encodeOutcomesQuery,
} from './outcomes.ts';
import { decodePropose, decodeProposeReply, encodePropose, encodeProposeReply } from './propose.ts';
import {
  decodeQueryReply,
  decodeQueryRequest,
  encodeQueryReply,
  encodeQueryRequest,
} from './query.ts';
import {
  decodeReadIndexReply,
  decodeReadIndexRequest,
  encodeReadIndexReply,
  encodeReadIndexRequest,
} from './read-index.ts';
import { decodeRead, decodeReadReply, encodeRead, encodeReadReply } from './read.ts';
import {
  decodeSnapshotReply,
  decodeSnapshotRequest,
  encodeSnapshotReply,
  encodeSnapshotRequest,
} from './snapshot.ts';
import {
  decodeTermQuery,
  decodeTermReply,
  encodeTermQuery,
  encodeTermReply,
} from './term-query.ts';

const corpus = join(import.meta.dirname, '../testdata/hostile');
const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text));
const route = { home: nodeId('node-1'), gateway: 'gateway-1' };
const position = { index: logIndex(7), term: term(2), chain: chain(99) };
const entry = { ...position, kind: 1 as const, body: bytes('body') };

/** Also tests that each of the values decodes to what was encoded. */
function messages<Value>(
  name: string,
  values: readonly Value[],
  encode: (value: Value) => Uint8Array,
  decode: (body: Uint8Array) => Value,
  options: Partial<HostileDecoder<Value>> = {},
): void {
  test(`${name} decodes to what was encoded`, () => {
    for (const value of values) expect(decode(encode(value))).toEqual(value);
  });
  hostileBytes(name, { samples: values.map(encode), decode, encode, corpus, ...options });
}

messages('propose', [{ route, batch: bytes('batch') }], encodePropose, decodePropose);
messages(
  'propose reply',
  [
    { kind: 'committed', index: logIndex(3) },
    { kind: 'not-leader', leader: nodeId('node-2') },
    { kind: 'not-leader', leader: undefined },
    { kind: 'refused', reason: 2 },
    { kind: 'unknown' },
  ],
  encodeProposeReply,
  decodeProposeReply,
);
messages(
  'read-index request',
  [{ isBusy: true }, { isBusy: false }],
  encodeReadIndexRequest,
  decodeReadIndexRequest,
  { isOpenEnded: true },
);
messages(
  'read-index reply',
  [
    { kind: 'granted', index: logIndex(3) },
    { kind: 'not-leader', leader: nodeId('node-2') },
    { kind: 'overloaded' },
  ],
  encodeReadIndexReply,
  decodeReadIndexReply,
);
messages(
  'term query',
  [{ to: 'voter' }, { to: 'leader' }, { to: 'leader-of-busy-gateway' }],
  encodeTermQuery,
  decodeTermQuery,
);
messages(
  'term reply',
  [
    { clusterTag: 1, term: term(2), unconfirmed: undefined },
    {
      clusterTag: 2 ** 52 - 1,
      term: term(2),
      unconfirmed: { index: logIndex(3), voters: [route.home], outgoing: [nodeId('node-2')] },
    },
  ],
  encodeTermReply,
  decodeTermReply,
  { isOpenEnded: true },
);
messages(
  'early read reply',
  [
    {
      accessRevision: 4,
      body: {
        status: 1,
        revision: revision(5),
        answers: [{ kind: 1, bytes: bytes('record') }],
        clusterTag: 9,
        applied: logIndex(7),
      },
    },
  ],
  encodeEarlyReadReply,
  decodeEarlyReadReply,
);
messages(
  'live',
  [
    { clusterTag: 2 ** 52 - 1, entry, routes: [route, route] },
    { clusterTag: 0, entry, routes: [] },
  ],
  encodeLive,
  decodeLive,
);
messages(
  'commit notice',
  [
    {
      clusterTag: 7,
      firstIndex: logIndex(3),
      lastIndex: logIndex(5),
      lastTerm: entry.term,
      routes: [route],
    },
  ],
  encodeCommitNotice,
  decodeCommitNotice,
);
messages('pull', [{ from: logIndex(4), maxBytes: 1000 }], encodePull, decodePull);
messages(
  'pull reply',
  [
    {
      clusterTag: 2 ** 52 - 1,
      firstIndex: logIndex(3),
      commitIndex: logIndex(8),
      entries: [entry, { ...entry, kind: 0 as const }],
    },
  ],
  encodePullReply,
  decodePullReply,
);
messages(
  'archived',
  [{ commitIndex: logIndex(8), entries: [entry, { ...entry, kind: 0 as const }] }],
  encodeArchived,
  decodeArchived,
);
messages(
  'mark',
  [
    {
      clusterTag: 2 ** 52 - 1,
      commitIndex: logIndex(4),
      chain: chain(5),
      cutPoint: logIndex(3),
      flushTo: logIndex(2),
      archiveFrom: logIndex(2),
      restMs: 0,
      epoch: 2,
      members: [nodeId('node-1'), nodeId('node-4')],
    },
    {
      clusterTag: 1,
      commitIndex: logIndex(0),
      chain: chain(0),
      cutPoint: logIndex(0),
      flushTo: logIndex(0),
      archiveFrom: logIndex(0),
      restMs: 0,
      epoch: 0,
      members: [],
    },
  ],
  encodeAnnouncement,
  decodeAnnouncement,
);
messages(
  'beacon',
  [
    {
      clusterTag: 7,
      applied: logIndex(4),
      durable: logIndex(2),
      chain: chain(5),
      nextDue: logTimeMs(6),
      healthy: true,
      wallMs: 1_700_000_000_000,
      needs: logIndex(3),
    },
    {
      clusterTag: 0,
      applied: logIndex(0),
      durable: logIndex(0),
      chain: chain(0),
      nextDue: undefined,
      healthy: false,
      wallMs: 0,
      needs: undefined,
    },
  ],
  BEACON.encode,
  (body) => decodeBeacon(body, new Uint8Array(0)),
  { isLenient: true },
);
/** A tail may end after any field, and its unknown tags are dropped. */
const TAIL = { isOpenEnded: true, isLenient: true };
messages(
  'beacon tail',
  [
    {
      featureLevel: 36,
      space: { volume: 1, flushBytes: 2, mergeBytes: 3 },
      cannotFlush: false,
      pausesRemovals: true,
    },
  ],
  BEACON_TAIL.encode,
  BEACON_TAIL.decode,
  TAIL,
);
messages(
  'follower state',
  [{ disk: 'space-low' }, { feedsStorage: true }],
  encodeFollowerState,
  decodeFollowerState,
  TAIL,
);
messages(
  'report',
  [
    { kind: 'readers' },
    { kind: 'space', level: 2 },
    { kind: 'log-hold', from: logIndex(4) },
    { kind: 'log-hold', from: undefined },
  ],
  encodeReport,
  decodeReport,
  { isLenient: true },
);
messages(
  'outcomes',
  [{ session: 9, batches: [{ batchNo: 1, status: 1, bytes: bytes('x') }] }],
  encodeOutcomesFrame,
  decodeOutcomesFrame,
);
messages(
  'outcomes query',
  [{ session: 9, minIndex: logIndex(4), batches: [1, 2] }],
  encodeOutcomesQuery,
  decodeOutcomesQuery,
);
messages(
  'read',
  [
    {
      minIndex: logIndex(1),
      minRevision: revision(2),
      waitMs: 3,
      reads: [
        { namespace: 'default', key: bytes('k'), atRevision: undefined },
        { namespace: 'other', key: bytes('l'), atRevision: revision(4) },
      ],
    },
  ],
  encodeRead,
  decodeRead,
);
messages(
  'read reply',
  [{ status: 1, revision: revision(2), answers: [{ kind: 1, bytes: bytes('r') }] }],
  encodeReadReply,
  decodeReadReply,
);
messages(
  'query request',
  [
    {
      minIndex: logIndex(1),
      minRevision: revision(2),
      waitMs: 3,
      query: { kind: 'namespaces', at: undefined, resumeAt: undefined },
    },
  ],
  encodeQueryRequest,
  decodeQueryRequest,
);
messages(
  'query reply',
  [{ status: 1, revision: revision(2), result: bytes('result') }],
  encodeQueryReply,
  decodeQueryReply,
  { isOpenEnded: true },
);
messages(
  'snapshot request',
  [
    { kind: 'open', clusterTag: 2 ** 52 - 1, minIndex: logIndex(12) },
    { kind: 'read', transfer: 3, file: 0, offset: 2 ** 40, length: Limits.snapshotPieceBytesMax },
    { kind: 'close', transfer: 3 },
  ],
  encodeSnapshotRequest,
  decodeSnapshotRequest,
);
messages(
  'snapshot reply',
  [
    { kind: 'opened', transfer: 3, position, manifestBytes: 400 },
    { kind: 'piece', bytes: bytes('piece') },
    { kind: 'piece', bytes: bytes('') },
    { kind: 'refused', reason: 4 },
  ],
  encodeSnapshotReply,
  decodeSnapshotReply,
);
messages(
  'compare request',
  [
    {
      kind: 'sum',
      clusterTag: 2 ** 52 - 1,
      index: logIndex(900),
      revision: revision(70),
      oldest: revision(70),
      pairs: 10_000,
      bytes: 2 ** 20,
      from: bytes('key'),
    },
    { kind: 'look', clusterTag: 1, revision: revision(0), from: bytes('') },
  ],
  encodeCompareRequest,
  decodeCompareRequest,
);
messages(
  'compare reply',
  [
    { kind: 'sum', pairs: 10_000, hash: 2 ** 32 - 1 },
    { kind: 'unavailable' },
    { kind: 'no-majority', sinceMs: 2 ** 40 },
  ],
  encodeCompareReply,
  decodeCompareReply,
);
messages<object>(
  'control',
  [{ process: 'x', member: { disk: 'd' } }],
  encodeControl,
  decodeControl,
  {
    isOpenEnded: true,
    isLenient: true,
  },
);

messages<Hello>(
  'hello',
  [
    { role: 'gateway', name: 'gateway-1', process: '0f', running: true },
    {
      role: 'consensus',
      name: 'node-1',
      process: '0f',
      running: false,
      member: {
        disk: 'a',
        clusterId: 'c',
        founders: { [nodeId('node-1')]: 'a' },
        admitted: { [nodeId('node-2')]: 'b' },
        term: 4,
        start: { mark: { at: 2, token: 'x' }, after: { at: 1, token: 'y' } },
        forgotten: { at: 3, token: 'z' },
        removed: [nodeId('node-3')],
        link: '127.0.0.1:4300',
      },
    },
  ],
  encodeControl,
  decodeHello,
  { isLenient: true },
);

const header = { stamp: logTimeMs(1_234), epoch: 7 };
type Encodable = Parameters<typeof encodeCommand>[1];
const onKey = {
  namespace: 'default',
  key: bytes('key'),
  conditions: [
    { kind: 'mod-revision-in' as const, revisions: [revision(4), revision(5)] },
    { kind: 'version-is' as const, version: 3 },
    { kind: 'absent' as const },
  ],
  principal: 'anonymous',
  idempotencyKey: 'once',
};
const write = { namespace: 'default', principal: 'anonymous', idempotencyKey: 'once' };
const keys = { key: bytes('a'), end: bytes('b') };
const uploaded = { chunks: { upload: 9, count: 2, bytes: 12 }, checksum: 7 };
const commands: readonly Encodable[] = [
  {
    kind: 'put',
    ...onKey,
    value: bytes('value'),
    contentType: 'text/plain',
    tags: [{ name: 'a', value: 'é' }],
    ttlMs: 60_000,
  },
  { kind: 'delete', ...onKey },
  { kind: 'register-session', ttlMs: 30_000 },
  { kind: 'keep-alive' },
  {
    kind: 'put',
    ...onKey,
    value: bytes('value'),
    contentType: 'text/plain',
    tags: [],
    ttlMs: 'keep',
    contentEncoding: 'gzip',
  },
  { kind: 'set-ttl', ...onKey, ttlMs: 60_000 },
  {
    kind: 'delete-range',
    namespace: 'default',
    principal: 'anonymous',
    idempotencyKey: undefined,
    from: bytes('a'),
    to: undefined,
    notAfter: revision(7),
  },
  {
    kind: 'transaction',
    namespace: 'default',
    principal: 'anonymous',
    idempotencyKey: 'once',
    compares: [
      { key: bytes('a'), target: 'version', relation: 'equal', operand: 3 },
      { key: bytes('a'), target: 'value', relation: 'less', operand: bytes('z') },
    ],
    success: [
      { kind: 'put', key: bytes('a'), value: bytes('v'), contentType: '', tags: [], ttlMs: 9 },
      { kind: 'delete', key: bytes('b') },
      { kind: 'get', key: bytes('a') },
    ],
    failure: [{ kind: 'add', key: bytes('c'), by: -4 }],
  },
  {
    kind: 'compact',
    namespace: 'default',
    principal: 'anonymous',
    idempotencyKey: undefined,
    revision: revision(7),
  },
  {
    kind: 'set-retention',
    namespace: 'default',
    principal: 'anonymous',
    idempotencyKey: undefined,
    ageMs: 120_000,
    revisions: 9,
  },
  { kind: 'register-session', ttlMs: 30_000, knows: 2 },
  { kind: 'raise-level', level: 2, sessions: [1024, 2048] },
  {
    kind: 'put',
    ...onKey,
    value: bytes('v'),
    contentType: '',
    tags: [],
    ttlMs: undefined,
    lease: 9,
  },
  { kind: 'lease-grant', ...write, ttlMs: 60_000 },
  { kind: 'lease-keep-alive', ...write, idempotencyKey: undefined, lease: 9 },
  { kind: 'lease-revoke', ...write, lease: 9 },
  { kind: 'upload-begin', ...onKey, idempotencyKey: undefined, bytes: 9 },
  {
    kind: 'upload-chunk',
    ...write,
    idempotencyKey: undefined,
    upload: 9,
    n: 3,
    bytes: bytes('chunk'),
  },
  {
    kind: 'put-upload',
    ...onKey,
    value: bytes(''),
    contentType: '',
    tags: [],
    ttlMs: undefined,
    chunks: { upload: 9, count: 2, bytes: 9 },
    checksum: 7,
  },
  {
    kind: 'mirror-apply',
    ...write,
    idempotencyKey: undefined,
    turn: 2,
    step: 3,
    items: bytes('i'),
  },
  ...(
    [
      {
        kind: 'follow',
        role: 'edge',
        source: 'a',
        sourceLineage: 1,
        namespace: 'shop',
        prefix: bytes('p'),
        base: revision(9),
        discards: true,
      },
      { kind: 'claim', holder: 'g' },
      { kind: 'promote', how: { kind: 'drained', turn: 2 } },
      { kind: 'demote', copied: revision(9) },
    ] as const
  ).map((action): Encodable => ({
    kind: 'mirror-control',
    ...write,
    idempotencyKey: undefined,
    action,
  })),
  ...(
    [
      { kind: 'add', epoch: 3, peer: 'a', winsTies: true, backlogMax: 9, emptyAt: revision(9) },
      { kind: 'merge', step: 3, holder: 'g', isFirst: true, syncedAt: 9, part: bytes('p') },
      { kind: 'report', step: 3, holder: 'g', problem: 'é' },
    ] as const
  ).map((action): Encodable => ({
    kind: 'active-active',
    ...write,
    idempotencyKey: undefined,
    action,
  })),
  { kind: 'upload-discard', ...write, idempotencyKey: undefined, upload: 9 },
  { kind: 'lease-grant', ...write, ttlMs: 9e12, wide: { id: -5n } },
  {
    kind: 'transaction',
    ...write,
    compares: [],
    failure: [],
    success: [
      {
        kind: 'put',
        key: keys.key,
        value: bytes(''),
        contentType: 'a/b',
        tags: [],
        ttlMs: 5,
        uploaded,
      },
    ],
  },
  { kind: 'lease-revoke', ...write, lease: -5n },
  { kind: 'lease-keep-alive', ...write, idempotencyKey: undefined, lease: 5n },
  {
    kind: 'lease-import',
    ...write,
    idempotencyKey: undefined,
    lease: -5n,
    ttlMs: 9_000,
    remainingMs: 1_000,
  },
  { kind: 'mark-compacted', ...write, idempotencyKey: undefined, revision: revision(9) },
  {
    kind: 'nested-transaction',
    ...write,
    compares: [
      { ...keys, target: 'version', relation: 'less', operand: -1 },
      { ...keys, end: undefined, target: 'lease', relation: 'equal', operand: -5n },
    ],
    success: [
      {
        kind: 'branch',
        compares: [{ ...keys, target: 'value', relation: 'greater', operand: bytes('v') }],
        success: [{ kind: 'delete', ...keys, withPrevious: true }],
        failure: [{ kind: 'range', ...keys, revision: 4, withValues: true }],
      },
    ],
    failure: [
      {
        kind: 'put',
        key: keys.key,
        value: bytes(''),
        lease: 5n,
        uploaded,
        keepsValue: false,
        keepsLease: false,
        withPrevious: true,
      },
    ],
  },
  { kind: 'advance-revision', ...write, idempotencyKey: undefined, to: revision(9) },
  { kind: 'skip-ahead', ...write, idempotencyKey: undefined, revision: revision(9), idBase: 9 },
  { kind: 'set-access', ...write, idempotencyKey: undefined, replaces: 3, document: bytes('{}') },
  ...(
    [
      { kind: 'set', body: bytes('{}') },
      { kind: 'delete' },
      { kind: 'claim', holder: 'g', ttlMs: 9 },
    ] as const
  ).map((change): Encodable => ({
    kind: 'change-definition',
    ...write,
    idempotencyKey: undefined,
    id: { kind: 'sink', namespace: '', name: 'a' },
    ifVersion: 3,
    level: DEFINITIONS_LEVEL,
    change,
  })),
];

function encodedCommand(command: Encodable): Uint8Array {
  const writer = new ByteWriter();
  encodeCommand(writer, command);
  return writer.finish();
}

hostileBytes('command', {
  samples: commands.map(encodedCommand),
  decode: decodeCommand,
  encode: (command) => encodedCommand(command as Encodable),
  refusals: [FeatureLevelError],
  refusalOf: (command) => (command.kind === 'malformed' ? command.reason : undefined),
  // Level 0 was never written, and means what level 1 does: what a log may hold must not change its meaning.
  isLenient: true,
  corpus,
});

/** A few commands show the framing. Each kind of command is damaged above. */
const batched = commands.slice(1, 4);
const writer = new ByteWriter();
beginBatch(writer, { session: 5, batchNo: 2, doneBelow: 1, commands: batched.length });
for (const each of batched) appendCommand(writer, (into) => encodeCommand(into, each));
const batch = writer.finish();

hostileBytes('batch', {
  samples: [batch],
  decode: decodeOrUnproposable,
  refusals: [DecodeError, FeatureLevelError],
  corpus,
});

/** What a leader puts into an entry must decode wherever it is applied. */
function decodeOrUnproposable(encoded: Uint8Array): unknown {
  const isProposable = isProposableBatch(encoded);
  try {
    return decodeBatch(encoded);
  } catch (error) {
    if (!isProposable || error instanceof FeatureLevelError) throw error;
    throw new Error('a proposable batch that is none', { cause: error });
  }
}

hostileBytes('entry body', {
  samples: [
    encodeEntryBody(header, [bytes('batch 1'), bytes('batch 2')]),
    encodeEntryBody(header, []),
    encodeConfigurationBody(header, bytes('configuration')),
    new ByteWriter(11).u8(1).u64(1_234).u16(0).finish(),
  ],
  decode: (body) => {
    const configuration = decodeConfigurationBody(body);
    return { entry: decodeEntryBody(body), configuration };
  },
  encode: ({ entry: { batches, ...head }, configuration }) =>
    configuration === undefined
      ? encodeEntryBody(head, batches)
      : encodeConfigurationBody(head, configuration),
  isLenient: true,
  corpus,
});

const secret = Buffer.alloc(32, 7);
const codec = (): FrameCodec =>
  new FrameCodec({
    cluster: 'dev',
    group: 'g0',
    secret,
    sender: { role: 'consensus', name: 'node-1', incarnation: 3 },
  });
const MAC_BYTES = 16;

/** The damaged frames get a valid MAC, because a frame with a wrong MAC is never decoded. */
hostileBytes('frame', {
  samples: [codec().seal(FrameKind.announcement, term(5), bytes('body')).slice(0, -MAC_BYTES)],
  decode: (head) => {
    const mac = createHmac('sha256', secret).update(head).digest().subarray(0, MAC_BYTES);
    const receiver = codec();
    const frame = receiver.open(Buffer.concat([head, mac]), FrameKind.announcement);
    return frame ?? [...receiver.refusalCounts.keys()].join();
  },
  refusalOf: (frame) => (typeof frame === 'string' ? frame : undefined),
  corpus,
});
