/**
 * What a log of an earlier feature level means never changes: two builds that apply one command differently lose
 * data. `test/releases/testdata/feature-levels` has a log of each level, and what it leaves in the store.
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import {
  appendCommand,
  beginBatch,
  decodeBatch,
  decodeEntryBody,
  encodeEntryBody,
} from '@kvstore/contract';
import { APPLY_FEATURES, DEFINITION_KINDS } from '@kvstore/features/apply';
import { indexId } from '@kvstore/features/indexes/apply';
import { encodeQuotaLimits, folderQuotaId, quotaId } from '@kvstore/features/quotas/apply';
import { encodeActiveParts } from '@kvstore/features/regions/apply';
import { SCHEMA_KIND, schemaDigest } from '@kvstore/features/schemas/apply';
import { encodeSinkBody, SINK_KIND } from '@kvstore/features/feed/apply';
import {
  ACTIVE_LEVEL,
  type ActiveAction,
  type ActiveState,
  AUTHORS_LEVEL,
  type Compare,
  type Condition,
  CREATION_INDEX_LEVEL,
  DECIMAL_COMPARE_LEVEL,
  PACKED_UPLOADS_LEVEL,
  RANGE_SCANS_LEVEL,
  decodeRecord,
  decodeResult,
  type DefinitionChange,
  type EncodableCommand,
  encodeCommand as encode,
  encodeIndexSpec,
  EXEMPT,
  FOLDER_QUOTAS_LEVEL,
  FOLDER_TRANSACTIONS_LEVEL,
  ID_BASE_LEVEL,
  INDEX_OPTIONS_LEVEL,
  INDEXES_LEVEL,
  type IndexField,
  type IndexSpec,
  LEASE_IMPORT_LEVEL,
  levelOfChange,
  LIVE_SCANS_LEVEL,
  KEPT_CREATION_LEVEL,
  type MirrorAction,
  type MirrorItem,
  MIRRORS_LEVEL,
  type MirrorState,
  NESTED_TRANSACTIONS_LEVEL,
  type NestedOperation,
  ownPrincipal,
  PATCH_LEVEL,
  RESTORED_METADATA_LEVEL,
  SCHEMAS_LEVEL,
  type SpanCompare,
  STAMPS_LEVEL,
  StateMachine,
  TIMED_IDS_LEVEL,
  writeMirrorItem,
} from '@kvstore/state-machine';
import {
  ByteReader,
  ByteWriter,
  encodeUtf8,
  logIndex,
  logTimeMs,
  revision,
  SeededRandom,
  term,
} from '@kvstore/std';
import { MemoryOrderedStore } from '@kvstore/testing';

const DIRECTORY = join(import.meta.dirname, '../testdata/feature-levels');
const HOUR_MS = 3_600_000;
const FIELDS_WITH_OPTIONS: readonly IndexSpec['fields'][] = [
  [{ type: 'string', path: '/a', isArray: true, ignoresCase: true }],
  [
    { type: 'tag', path: 'team', ignoresCase: true },
    { type: 'string', path: '/a/*', isArray: true },
  ],
  [{ type: 'number', path: '/n', isArray: true }],
];
const CREATION: IndexField = { type: 'create_revision', path: '' };
const FIELDS_WITH_CREATION: readonly IndexSpec['fields'][] = [
  [CREATION],
  [{ type: 'tag', path: 'team' }, CREATION],
  [{ type: 'string', path: '/a', isArray: true }, CREATION],
];
const NOT_ONCE = { idempotencyKey: undefined };

interface Kind {
  readonly level: number;
  readonly hasLives: boolean;
}

const LOGS: Readonly<Record<string, Kind>> = {
  'level-1': { level: 1, hasLives: false },
  'level-2': { level: 2, hasLives: false },
  'level-3': { level: 3, hasLives: false },
  // The sums of this log were made by a level-3 build, which treats the TTL suffix of an
  // idempotency key as ordinary text.
  'level-3-lives': { level: 3, hasLives: true },
  'level-4': { level: 4, hasLives: true },
  'level-5': { level: 5, hasLives: true },
  'level-6': { level: 6, hasLives: true },
  'level-7': { level: 7, hasLives: true },
  'level-8': { level: 8, hasLives: true },
  'level-9': { level: 9, hasLives: true },
  'level-10': { level: 10, hasLives: true },
  'level-11': { level: 11, hasLives: true },
  'level-12': { level: 12, hasLives: true },
  'level-13': { level: 13, hasLives: true },
  'level-14': { level: 14, hasLives: true },
  'level-15': { level: 15, hasLives: true },
  'level-16': { level: 16, hasLives: true },
  'level-17': { level: 17, hasLives: true },
  'level-18': { level: 18, hasLives: true },
  'level-19': { level: 19, hasLives: true },
  'level-20': { level: 20, hasLives: true },
  'level-22': { level: 22, hasLives: true },
  'level-24': { level: 24, hasLives: true },
  'level-25': { level: 25, hasLives: true },
  'level-26': { level: 26, hasLives: true },
  'level-27': { level: 27, hasLives: true },
  'level-28': { level: 28, hasLives: true },
  'level-29': { level: 29, hasLives: true },
  'level-30': { level: 30, hasLives: true },
  'level-31': { level: 31, hasLives: true },
  'level-32': { level: 32, hasLives: true },
  'level-33': { level: 33, hasLives: true },
  'level-34': { level: 34, hasLives: true },
  'level-35': { level: 35, hasLives: true },
};

/** The levels that have changed what a mirror applies, and the entry from which their logs have a mirror. */
const MIRRORS_FROM: Readonly<Record<number, number>> = {
  [MIRRORS_LEVEL]: 150,
  [NESTED_TRANSACTIONS_LEVEL]: 240,
  [AUTHORS_LEVEL]: 200,
};

function apply(machine: StateMachine, opening: boolean, body: Uint8Array): readonly Uint8Array[] {
  const { stamp, batches } = decodeEntryBody(body);
  const index = logIndex(machine.appliedIndex + 1);
  const entry = { index, term: term(1), opening, stamp, batches: batches.map(decodeBatch) };
  return machine.apply(entry).encoded;
}

/** Applies every entry of a log and returns a checksum of all outcomes and of the final state. */
function sumOf(log: Uint8Array): string {
  const store = new MemoryOrderedStore();
  const machine = new StateMachine(store, APPLY_FEATURES);
  const outcomes = createHash('sha256');
  const reader = new ByteReader(log);
  while (reader.remaining > 0) {
    const opening = reader.flag();
    for (const bytes of apply(machine, opening, reader.bytes32())) outcomes.update(bytes);
  }
  const state = createHash('sha256');
  for (const { key, value } of store.pairs) state.update(key).update(value);
  const { keys, bytes } = machine.statistics;
  return [
    `entries ${machine.appliedIndex}, revision ${machine.revision}, keys ${keys}, bytes ${bytes}`,
    `outcomes ${outcomes.digest('hex')}`,
    `state ${state.digest('hex')}`,
    '',
  ].join('\n');
}

/**
 * A log with everything that commands of a level can say, and some that they must not. `hasLives`: idempotency keys say how
 * long they are remembered.
 */
function writeLog({ level, hasLives }: Kind): Uint8Array {
  const random = new SeededRandom(level);
  const log = new ByteWriter();
  /** This machine has applied the log written so far. */
  const machine = new StateMachine(new MemoryOrderedStore(), APPLY_FEATURES);
  const next = new Map<number, number>();
  /** The index of the entry being written. */
  let index = 0;
  const leases = [1];
  /** The uploads, each with its number of chunks. */
  const uploads: { readonly id: number; chunks: number }[] = [];
  /** Commands that run before all others. They empty the store and advance its revision. */
  const due: EncodableCommand[] = [];
  // Ids follow log time from 2020 on, which is about the last third of a log. Only the earlier ones are guessed here.
  let stampMs = level < TIMED_IDS_LEVEL ? 1_000_000 : Date.UTC(2020, 0) - 24 * HOUR_MS;
  const pick = <T>(...values: readonly T[]): T => values[random.below(values.length)] as T;
  const life = (): string =>
    hasLives ? pick('', ';ttl=60s', ';ttl=10m', ';ttl=2h', ';ttl=24h', ';ttl=59s') : '';
  const conditions = (): Condition[] => {
    const revisions = [revision(1 + random.below(200)), revision(1 + random.below(200))];
    return pick<Condition[]>(
      [],
      [],
      [],
      [{ kind: 'exists' }],
      [{ kind: 'absent' }],
      [{ kind: 'version-is', version: random.below(4) }],
      [{ kind: 'mod-revision-in', revisions }, { kind: 'exists' }],
      [{ kind: 'mod-revision-not-in', revisions }],
    );
  };
  const beginAnew = (): EncodableCommand[] => {
    const write = { principal: 'alice', namespace: 'default', ...NOT_ONCE };
    const all = { from: new Uint8Array(0), to: undefined, notAfter: undefined };
    return [
      { kind: 'delete-range', ...write, ...all },
      { kind: 'delete-range', ...write, ...all, namespace: 'other' },
      { kind: 'advance-revision', ...write, to: revision(index * pick(1, 10_000, 10_000)) },
    ];
  };
  /** Revision of the access rules, if all commands that set them were applied. */
  let access = 0;
  const attributed = (given: EncodableCommand): EncodableCommand => {
    if (level < AUTHORS_LEVEL || !('principal' in given)) return given;
    const principal = pick(
      given.principal,
      given.principal,
      'anonymous',
      '(ä',
      ownPrincipal('restore'),
    );
    const message = random.below(30) === 0 ? '.'.repeat(pick(1_024, 1_025)) : pick(undefined, 'ü');
    return { ...given, principal, message };
  };
  const encodeCommand = (writer: ByteWriter, given: EncodableCommand): void =>
    encode(
      writer,
      attributed(given),
      level < 7 ? undefined : { allowedBy: pick(1_000, 1_000, 1_000, 0) },
    );
  const changeDefinition = (): EncodableCommand => {
    const limits = { keys: pick(undefined, 2, 8), bytes: pick(undefined, 60, 200) };
    const set = { kind: 'set', body: encodeQuotaLimits(limits) } as const;
    const claim = { kind: 'claim', holder: pick('one', 'two'), ttlMs: 5 * HOUR_MS } as const;
    return withLevel({
      kind: 'change-definition',
      principal: 'alice',
      namespace: 'default',
      ...NOT_ONCE,
      id: pick(quotaId('default'), quotaId('other'), { kind: 'sink', namespace: '', name: 'ä' }),
      ifVersion: pick(undefined, undefined, 0, random.below(20)),
      change: pick<DefinitionChange>(set, set, set, claim, { kind: 'delete' }),
    });
  };
  const setSink = (): EncodableCommand => {
    const cursor = revision(Math.max(0, machine.revision - random.below(30)));
    const body = encodeSinkBody({ mode: pick('active', 'paused'), cursor, rest: encodeUtf8('{}') });
    return withLevel({
      kind: 'change-definition',
      principal: 'alice',
      namespace: 'default',
      ...NOT_ONCE,
      id: { kind: SINK_KIND, namespace: '', name: pick('a', 'b') },
      ifVersion: undefined,
      change: { kind: 'set', body },
    });
  };
  /** Changes a schema of a namespace of its own, or writes there. */
  const underSchema = (): EncodableCommand => {
    const write = { principal: 'alice', namespace: 'checked', ...NOT_ONCE };
    const schema = {
      id: { kind: SCHEMA_KIND, namespace: write.namespace, name: 'a' },
      body: encodeUtf8(pick('[1]', '[1]', '[2]')),
    };
    if (random.below(4) === 0) {
      const set = { kind: 'set', body: schema.body } as const;
      const change = pick<DefinitionChange>(set, set, { kind: 'delete' });
      return withLevel({
        kind: 'change-definition',
        ...write,
        id: schema.id,
        ifVersion: undefined,
        change,
      });
    }
    return {
      kind: 'put',
      ...write,
      key: encodeUtf8('a'),
      conditions: [],
      value: encodeUtf8('1'),
      contentType: 'text/plain',
      tags: [],
      ttlMs: 1,
      idempotencyKey: pick(undefined, 'once'),
      ...pick({}, { schemas: EXEMPT }, { schemas: schemaDigest([schema]) }),
    };
  };
  const ofMirror = (): EncodableCommand => {
    const write = { principal: 'mirror', namespace: 'default', ...NOT_ONCE };
    const state = decodeResult<{ kind: 'mirror' }>(
      'mirror',
      machine.query({ kind: 'mirror' }, () => false),
    );
    const { role, holder, turn, step, cursor, copy } = state as MirrorState;
    if (holder === '' || random.below(20) === 0) {
      const of = { source: 'a', sourceLineage: 0, namespace: '', prefix: new Uint8Array(0) };
      const base = revision(index * 100_000);
      const action = pick<MirrorAction>(
        { kind: 'follow', role: 'standby', ...of, base, discards: role === 'demoted' },
        { kind: 'claim', holder: pick('one', 'two') },
        { kind: 'demote', copied: revision(3) },
        role === 'primary' ? { kind: 'restore' } : { kind: 'promote', how: { kind: 'forced' } },
      );
      return { kind: 'mirror-control', ...write, action };
    }
    const at = { namespace: 'default', key: encodeUtf8(`k${random.below(30)}`) };
    const content = {
      value: encodeUtf8('v'),
      contentType: 'text/plain',
      tags: [],
      expiresAt: pick(undefined, stampMs, stampMs + HOUR_MS),
    };
    const chunked = { content: { ...content, value: new Uint8Array(0) }, bytes: 1, checksum: 7 };
    const commit: MirrorItem =
      level >= AUTHORS_LEVEL && random.below(2) === 0
        ? {
            kind: 'attributed-commit',
            revision: revision(cursor + 2),
            attribution: { author: 'bob', message: pick(undefined, 'ö') },
          }
        : { kind: 'commit', revision: revision(cursor + 2) };
    const end: MirrorItem = copy ? { kind: 'copied', place: 'p' } : commit;
    const items = new ByteWriter();
    for (const item of pick<readonly MirrorItem[]>(
      [{ kind: 'put', ...at, content }],
      [{ kind: 'put', ...at, content }, end],
      [{ kind: 'delete', ...at, hasExpired: pick(true, false) }, end],
      [
        { kind: 'chunk', ...at, bytes: content.value },
        { kind: 'put-chunks', ...at, ...chunked },
        end,
      ],
      copy
        ? [{ kind: 'sweep', ...at, from: at.key }, { kind: 'copy-end' }]
        : [{ kind: 'copy', revision: cursor }],
      [
        {
          kind: 'definition',
          id: quotaId('other'),
          body: pick(undefined, encodeQuotaLimits({ keys: 1, bytes: 9 })),
        },
      ],
      [{ kind: 'progress', sourceRevision: cursor, syncedAt: 5, drained: 2, problem: 'ä' }],
    ))
      writeMirrorItem(items, item);
    return { kind: 'mirror-apply', ...write, turn, step: step + 1, items: items.finish() };
  };
  /** Changes a quota for the folders of a namespace of its own, or writes there. */
  const inFolders = (): EncodableCommand => {
    const write = { principal: 'alice', namespace: 'folders', ...NOT_ONCE };
    const key = encodeUtf8(`u/${pick('a/', 'a/b/', 'c/', '')}${random.below(5)}`);
    const onKey = { ...write, key, conditions: [] };
    const limits = { keys: pick(undefined, 3), bytes: pick(undefined, 30) };
    const set = { kind: 'set', body: encodeQuotaLimits(limits) } as const;
    const put: EncodableCommand = {
      kind: 'put',
      ...onKey,
      value: new Uint8Array(random.below(9)),
      contentType: '',
      tags: pick([], [{ name: 'team', value: 'ö' }]),
      ttlMs: 1 + random.below(5 * HOUR_MS),
    };
    return pick<EncodableCommand>(
      put,
      put,
      put,
      { kind: 'delete', ...onKey },
      { kind: 'upload-begin', ...onKey, bytes: 9 },
      withLevel({
        kind: 'change-definition',
        ...write,
        id: folderQuotaId(write.namespace, pick('u/', 'u/a/')),
        ifVersion: undefined,
        change: pick<DefinitionChange>(set, set, set, { kind: 'delete' }),
      }),
    );
  };
  const changeIndex = (): EncodableCommand => {
    const fields = pick<IndexSpec['fields']>(
      [{ type: 'string', path: '/s' }],
      [{ type: 'number', path: '/n/0' }],
      [
        { type: 'tag', path: 'team' },
        { type: 'boolean', path: '/b' },
      ],
      ...(level >= INDEX_OPTIONS_LEVEL ? FIELDS_WITH_OPTIONS : []),
      ...(level >= CREATION_INDEX_LEVEL ? FIELDS_WITH_CREATION : []),
    );
    const prefix = encodeUtf8(pick('j', 'j', ''));
    const spec = { prefix, fields, isUnique: !fields.includes(CREATION) && pick(true, false) };
    const set = { kind: 'set', body: encodeIndexSpec(spec) } as const;
    return withLevel({
      kind: 'change-definition',
      principal: 'alice',
      namespace: 'default',
      ...NOT_ONCE,
      id: indexId('indexed', pick('a', 'b', 'c')),
      ifVersion: undefined,
      change: pick<DefinitionChange>(set, set, set, { kind: 'delete' }),
    });
  };
  const putJson = (): EncodableCommand => {
    const number = pick('0', '-0.0', '1e2', '-12.50', '"1"', `${random.below(500)}`);
    const text = pick('é', '\\u00e9', '\\ud83d', `${random.below(500)}`, `${random.below(500)}`);
    const array =
      level >= INDEX_OPTIONS_LEVEL
        ? `"a":["É${text}",null,"Σ${random.below(50)}","é${text}"],`
        : '';
    const rest = pick('}', '}', '}', '}', ',"s":1}', '', `}${' '.repeat(70_000)}`);
    return {
      kind: 'put',
      principal: 'alice',
      namespace: 'indexed',
      ...NOT_ONCE,
      conditions: [],
      key: encodeUtf8(`j${random.below(30)}`),
      value: encodeUtf8(
        `{${array}"s":"${text}","n":[${number}],"b":${pick(true, false, null)}${rest}`,
      ),
      contentType: '',
      tags: pick([], [{ name: 'team', value: 'ö' }]),
      ttlMs: 1 + random.below(10 * HOUR_MS),
    };
  };
  const patchOrAdd = (): EncodableCommand => {
    const write = {
      principal: 'alice',
      namespace: pick('indexed', 'indexed', 'indexed', 'active'),
      idempotencyKey: pick(undefined, undefined, `patch-${random.below(50)}`),
    };
    if (random.below(5) === 0) {
      const add = { kind: 'add', key: encodeUtf8('sum'), by: 1, ttlMs: pick(0, HOUR_MS) } as const;
      return { kind: 'transaction', ...write, compares: [], success: [add], failure: [] };
    }
    return {
      kind: 'patch',
      ...write,
      key: encodeUtf8(`j${random.below(30)}`),
      conditions: pick([], conditions()),
      patch: encodeUtf8(
        pick('{"\\u0073":"é"}', '{ "n":null, "o":{"p":1.10,"q":null} }', '[ 1 ]', '{'),
      ),
      ttlMs: pick<number | 'keep' | undefined>('keep', undefined, HOUR_MS),
      validatedFor: pick(undefined, undefined, undefined, machine.revision),
    };
  };
  const ofActive = (): EncodableCommand => {
    const write = { principal: 'mirror', namespace: 'active', ...NOT_ONCE };
    const key = encodeUtf8(`k${random.below(30)}`);
    const asked = { kind: 'active', namespace: 'active', after: undefined } as const;
    const result = decodeResult<typeof asked>(
      'active',
      machine.query(asked, () => false),
    );
    const [own] = 'states' in result ? result.states : [];
    const act = (action: ActiveAction): EncodableCommand => ({
      kind: 'active-active',
      ...write,
      action,
    });
    if (own === undefined) {
      const settings = { winsTies: pick(true, false), backlogMax: pick(8, 99, 99) };
      return act({ kind: 'add', epoch: index, peer: 'a', ...settings, emptyAt: undefined });
    }
    if (random.below(own.phase === 'running' ? 200 : 5) === 0) return act({ kind: 'remove' });
    const content = { value: key, contentType: '', tags: [], ttlMs: pick(undefined, HOUR_MS) };
    const stamp = Math.max(own.cursor.stamp + 1, own.clock + pick(0, 5, -1e9));
    const acknowledged = {
      stamp: pick(0, own.acknowledged, own.acknowledged, own.acknowledged, own.clock),
      key: undefined,
    };
    const peer: ActiveState = {
      ...own,
      epoch: 7,
      peerEpoch: 0,
      isSeed: false,
      cursor: acknowledged,
    };
    const stored = machine.get('active', encodeUtf8(`k${random.below(30)}`));
    const record = stored.kind === 'found' ? decodeRecord(stored.record) : undefined;
    const page = { writes: [{ stamp, key, record }], next: { stamp, key: undefined }, more: false };
    const [part = key] = encodeActiveParts(own.cursor, { states: [peer], ...page }, []);
    const step = { step: own.step, holder: 'g' };
    return pick<EncodableCommand>(
      { kind: 'put', ...write, key, conditions: [], ...content },
      { kind: 'put', ...write, key, conditions: [], ...content },
      { kind: 'delete', ...write, key, conditions: [] },
      act({ kind: 'merge', ...step, isFirst: true, syncedAt: 5, part }),
      act({ kind: 'merge', ...step, isFirst: false, syncedAt: 0, part }),
      pick(act({ kind: 'report', ...step, problem: 'ä' }), {
        kind: 'lease-grant',
        ...write,
        ttlMs: 1_000,
      }),
    );
  };
  const putStamped = (): EncodableCommand => ({
    kind: 'transaction',
    principal: 'alice',
    namespace: 'stamped',
    ...NOT_ONCE,
    compares: [],
    failure: [],
    success: [
      {
        kind: 'put',
        key: encodeUtf8(`s${random.below(10)}`),
        value: encodeUtf8('v'),
        contentType: '',
        tags: [],
        ttlMs: pick(undefined, HOUR_MS),
        isStamped: true,
      },
    ],
  });
  /** The latest upload, which has one chunk of three bytes and is in `default`. */
  let lastUpload = 0;
  const ofEtcd = (): EncodableCommand => {
    const write = {
      principal: 'alice',
      namespace: pick('default', 'default', 'indexed'),
      ...NOT_ONCE,
    };
    const someKey = () => encodeUtf8(`${pick('k', 'k', 'j')}${random.below(30)}`);
    const span = () => ({ key: someKey(), end: pick(undefined, undefined, undefined, someKey()) });
    const lease = pick(7n, -7n, BigInt(pick(...leases.slice(-2))));
    const recent = revision(Math.max(0, machine.revision + 2 - random.below(30)));
    const relation = pick('equal', 'not-equal', 'less', 'greater');
    const compares = (): SpanCompare[] => [
      pick<SpanCompare>(
        {
          ...span(),
          relation,
          target: pick('version', 'create-revision', 'mod-revision'),
          operand: pick<number>(-1, 0, 1, recent),
        },
        { ...span(), relation, target: 'lease', operand: lease },
        { ...span(), end: new Uint8Array(0), relation, target: 'value', operand: encodeUtf8('{}') },
      ),
    ];
    const put = () =>
      ({
        kind: 'put',
        key: someKey(),
        value: encodeUtf8('{}'),
        lease: 0n,
        keepsValue: false,
        keepsLease: false,
        withPrevious: false,
      }) as const;
    const list = (depth: number): NestedOperation[] =>
      Array.from({ length: random.below(3) }, () => {
        if (depth < 3 && random.below(4) === 0) return { kind: 'branch', ...branch(depth + 1) };
        return pick<NestedOperation>(
          put(),
          { ...put(), lease },
          { ...put(), keepsLease: true },
          { ...put(), value: new Uint8Array(0), keepsValue: true, lease: pick(0n, lease) },
          { kind: 'delete', ...span(), withPrevious: true },
          { kind: 'range', ...span(), revision: recent, withValues: true },
        );
      });
    const branch = (depth: number) => ({
      compares: compares(),
      success: list(depth),
      failure: list(depth),
    });
    if (random.below(12) === 0) {
      const of = { ...write, namespace: 'default' };
      const upload = (lastUpload = Math.max(lastUpload + 1, index * 1024));
      const [count, bytes] = pick<[number, number]>([1, 3], [1, 3], [2, 200_000]);
      const value = {
        value: new Uint8Array(0),
        uploaded:
          level >= PACKED_UPLOADS_LEVEL && random.below(2) === 0
            ? { chunks: { upload, count: 0, bytes: 2 }, checksum: 7, offset: pick(1, 2) }
            : { chunks: { upload, count, bytes: count * bytes }, checksum: 7 },
      };
      const flat = {
        kind: 'put',
        key: someKey(),
        contentType: '',
        tags: [],
        ttlMs: HOUR_MS,
        ...value,
      } as const;
      due.push(
        { kind: 'upload-begin', ...of, key: someKey(), conditions: [], bytes: 0 },
        ...Array.from({ length: count }, (_, n): EncodableCommand => ({
          kind: 'upload-chunk',
          ...of,
          upload,
          n,
          bytes: new Uint8Array(bytes),
        })),
        pick<EncodableCommand>(
          { kind: 'transaction', ...of, compares: [], success: [flat], failure: [] },
          {
            kind: 'nested-transaction',
            ...of,
            compares: compares(),
            success: [{ ...put(), ...value }],
            failure: [],
          },
        ),
      );
    }
    if (level >= LEASE_IMPORT_LEVEL && random.below(6) === 0) {
      const remainingMs = pick(1_000, HOUR_MS, 30 * HOUR_MS);
      return { kind: 'lease-import', ...write, lease, ttlMs: 30 * HOUR_MS, remainingMs };
    }
    const nested = { kind: 'nested-transaction', ...write, ...branch(1) } as const;
    return pick<EncodableCommand>(
      nested,
      nested,
      nested,
      { ...nested, idempotencyKey: `once-${random.below(20)}` },
      {
        kind: 'lease-grant',
        ...write,
        ttlMs: pick(HOUR_MS, 30 * HOUR_MS),
        wide: { id: pick(0n, lease, lease) },
      },
      { kind: pick('lease-keep-alive', 'lease-revoke'), ...write, lease },
      { kind: 'mark-compacted', ...write, revision: recent },
    );
  };
  const putRestored = (): EncodableCommand => {
    const restored = {
      version: random.below(6),
      createdAt: logTimeMs(stampMs - 48 * HOUR_MS),
      updatedAt: logTimeMs(stampMs - random.below(48 * HOUR_MS)),
      expiresAt: pick(undefined, logTimeMs(stampMs + random.below(HOUR_MS))),
    };
    const put = putJson();
    if (put.kind !== 'put') return put;
    if (level < KEPT_CREATION_LEVEL) return { ...put, restored };
    return { ...put, restored, keptCreateRevision: revision(pick(0, 1, index, 2 ** 50)) };
  };
  const replaceFolder = (): EncodableCommand => {
    const content = { value: encodeUtf8('v'), contentType: '', tags: [], ttlMs: HOUR_MS };
    const key = (n: number) => encodeUtf8(`f/${n}`);
    const range = { key: key(0), end: pick(key(2), new Uint8Array(0)) };
    const readAt = Math.max(0, machine.revision - pick(-1_000, 0, 0, 50));
    const scanOf = () => ({
      at: { revision: revision(readAt), logTime: logTimeMs(stampMs - HOUR_MS) },
      summaries: [{ count: random.below(2), newer: 0, newest: revision(1) }],
    });
    const deletes = Array.from({ length: pick(0, 1, 1, 600) }, (_, n) => key(n + 1));
    return {
      kind: 'transaction',
      principal: 'alice',
      namespace: 'replaced',
      ...NOT_ONCE,
      ranges: [{ ...range, revision: readAt, count: random.below(2) }],
      scan: level >= RANGE_SCANS_LEVEL ? pick(undefined, scanOf()) : undefined,
      compares: [],
      success: [
        { kind: 'put', key: key(0), ...content },
        ...deletes.map((each) => ({ kind: 'delete', key: each }) as const),
      ],
      failure: pick([], [{ kind: 'put', key: key(1), ...content }]),
    };
  };
  const command = (writer: ByteWriter): void => {
    if (level >= NESTED_TRANSACTIONS_LEVEL && due.length > 0)
      return encodeCommand(writer, due.shift() as EncodableCommand);
    if (level >= ID_BASE_LEVEL && index > 250 && random.below(20) === 0) {
      const write = { principal: 'restore', namespace: 'default', ...NOT_ONCE };
      const to = { revision: revision(index * pick(0, 20_000)), idBase: index * pick(1, 2 ** 32) };
      return encodeCommand(writer, { kind: 'skip-ahead', ...write, ...to });
    }
    if (level >= FOLDER_TRANSACTIONS_LEVEL && random.below(6) === 0)
      return encodeCommand(writer, replaceFolder());
    if (level >= RESTORED_METADATA_LEVEL && random.below(6) === 0)
      return encodeCommand(writer, putRestored());
    if (level >= PATCH_LEVEL && random.below(3) === 0) {
      return encodeCommand(writer, random.below(3) === 0 ? putJson() : patchOrAdd());
    }
    if (level >= NESTED_TRANSACTIONS_LEVEL && random.below(2) === 0)
      return encodeCommand(writer, ofEtcd());
    if (level >= STAMPS_LEVEL && random.below(15) === 0) return encodeCommand(writer, putStamped());
    if (level >= ACTIVE_LEVEL && index > 150 && random.below(3) === 0) {
      return encodeCommand(writer, ofActive());
    }
    if (level >= INDEXES_LEVEL && random.below(4) === 0) {
      return encodeCommand(writer, random.below(8) === 0 ? changeIndex() : putJson());
    }
    if (level >= SCHEMAS_LEVEL && random.below(15) === 0)
      return encodeCommand(writer, underSchema());
    if (index > (MIRRORS_FROM[level] ?? Infinity) && random.below(3) === 0)
      return encodeCommand(writer, ofMirror());
    if (level >= 11 && random.below(60) === 0) return encodeCommand(writer, setSink());
    if (level >= 9 && random.below(12) === 0) return encodeCommand(writer, changeDefinition());
    if (level >= 7 && random.below(100) === 0) {
      const rules = { replaces: pick(access, access, 0), document: encodeUtf8(`{"n":${access}}`) };
      const write = { principal: 'alice', namespace: 'default', ...NOT_ONCE };
      access += 1;
      return encode(writer, { kind: 'set-access', ...write, ...rules }, { allowedBy: 1_000 });
    }
    if (level >= 6 && index < 280 && random.below(50) === 0) due.push(...beginAnew());
    const first = due.shift();
    if (first !== undefined) return encodeCommand(writer, first);
    if (random.below(40) === 0)
      return void writer.raw(new Uint8Array(pick([1, 9, 9], [1], [1, 1, 200, 0])));
    const onKey = {
      principal: pick('anonymous', 'alice'),
      namespace: pick('default', 'default', 'other'),
      key: encodeUtf8(pick('a', 'a/b', 'ä\u0000', `k${random.below(30)}`)),
      conditions: conditions(),
      idempotencyKey: pick(undefined, undefined, `once-${random.below(20)}${life()}`),
    };
    if (random.below(4) === 0) return encodeCommand(writer, { kind: 'delete', ...onKey });
    const content = {
      value: new Uint8Array(random.below(40)).fill(random.below(256)),
      contentType: pick('text/plain', 'application/json'),
      tags: pick([], [{ name: 'team', value: 'ö' }]),
      ttlMs: pick(undefined, undefined, 1 + random.below(HOUR_MS)),
    };
    if (level === 1 || random.below(2) === 0) {
      return encodeCommand(writer, { kind: 'put', ...onKey, ...content });
    }
    const { conditions: _, key, ...write } = onKey;
    const others = ['a', 'n', `k${random.below(30)}`, 'k9', 'x'].map(encodeUtf8);
    const [a, n, k] = others as [Uint8Array, Uint8Array, Uint8Array];
    if (level >= 5 && random.below(3) > 0) {
      const of = { ...write, namespace: 'default', ...NOT_ONCE };
      const upload = pick(...uploads.slice(-3), undefined);
      if (upload === undefined) {
        uploads.push({ id: index * 1024, chunks: 0 });
        const begin = { ...of, key, conditions: pick([], onKey.conditions), bytes: 9 };
        return encodeCommand(writer, { kind: 'upload-begin', ...begin });
      }
      const { id } = upload;
      const last = { upload: id, count: upload.chunks, bytes: 9 * upload.chunks };
      if (upload.chunks < 2 || random.below(2) === 0) {
        const chunk = { upload: id, n: upload.chunks++, bytes: new Uint8Array(9).fill(id) };
        return encodeCommand(writer, { kind: 'upload-chunk', ...of, ...chunk });
      }
      if (random.below(9) === 0) {
        return encodeCommand(writer, { kind: 'upload-discard', ...of, upload: id });
      }
      const none = { value: new Uint8Array(0), chunks: last, checksum: 7 };
      const put = { ...onKey, ...content, ...none, namespace: 'default', conditions: [] };
      return encodeCommand(writer, { kind: 'put-upload', ...put });
    }
    if (level >= 3 && random.below(2) === 0) {
      const lease = pick(...leases.slice(-4));
      // Most leases are of one namespace, and none is granted twice.
      const fresh = { namespace: pick('default', 'default', 'default', 'other'), ...NOT_ONCE };
      const leased = { ...content, ttlMs: undefined, lease };
      const leasing = pick<EncodableCommand>(
        { kind: 'put', ...onKey, ...fresh, ...leased, conditions: [] },
        { kind: 'put', ...onKey, ...fresh, ...leased, conditions: [] },
        { kind: 'put', ...onKey, ...leased, contentEncoding: 'gzip' },
        { kind: 'lease-grant', ...write, ...fresh, ttlMs: 1_000 + random.below(20 * HOUR_MS) },
        { kind: 'lease-grant', ...write, ...fresh, ttlMs: 1_000 + random.below(HOUR_MS) },
        { kind: 'lease-keep-alive', ...write, idempotencyKey: undefined, lease },
        { kind: 'lease-revoke', ...write, lease },
        {
          kind: 'transaction',
          ...write,
          compares: [
            { key, target: 'lease', relation: pick('equal', 'not-equal'), operand: lease },
          ],
          success: [{ kind: 'put', key, ...leased }],
          failure: [{ kind: 'put', key: a, ...leased }],
        },
        { kind: 'compact', ...write, revision: revision(1 + random.below(400)) },
        { kind: 'set-retention', ...write, ageMs: HOUR_MS, revisions: 50 + random.below(100) },
      );
      if (leasing.kind === 'lease-grant') leases.push(index * 1024);
      return encodeCommand(writer, leasing);
    }
    encodeCommand(
      writer,
      pick<EncodableCommand>(
        { kind: 'put', ...onKey, ...content, ttlMs: 'keep' },
        { kind: 'put', ...onKey, ...content, contentEncoding: 'gzip' },
        { kind: 'set-ttl', ...onKey, ttlMs: pick(undefined, 1 + random.below(HOUR_MS)) },
        { kind: 'delete-range', ...write, from: k, to: pick(undefined, n), notAfter: undefined },
        {
          kind: 'delete-range',
          ...write,
          from: k,
          to: n,
          notAfter: revision(1 + random.below(200)),
        },
        {
          kind: 'transaction',
          ...write,
          compares: [
            { key: a, target: 'exists', relation: 'equal', operand: 1 },
            { key, target: 'version', relation: pick('less', 'greater'), operand: random.below(4) },
            { key: n, target: 'value', relation: 'not-equal', operand: encodeUtf8('3') },
            ...(level >= DECIMAL_COMPARE_LEVEL
              ? [{ key: n, target: 'decimal', relation: 'less', operand: encodeUtf8('2.5') }]
              : []),
          ].slice(random.below(4)) as Compare[],
          success: [
            { kind: 'add', key: n, by: random.below(9) - 4 },
            { kind: 'get', key: n },
            { kind: 'put', key, ...content },
          ],
          failure: [
            { kind: 'delete', key: pick(n, a) },
            { kind: 'add', key: k, by: 1 },
          ],
        },
      ),
    );
  };
  const write = (opening: boolean, batches: readonly Uint8Array[]): void => {
    stampMs += random.below(HOUR_MS / 4);
    const body = encodeEntryBody({ stamp: logTimeMs(stampMs), epoch: 0 }, batches);
    log.u8(opening ? 1 : 0).bytes32(body);
    apply(machine, opening, body);
  };
  let isRaised = level === 1;
  const raise = (writer: ByteWriter): void =>
    encode(writer, { kind: 'raise-level', level, sessions: 'any' });
  write(true, []);
  for (let entry = 2; entry <= 300; entry++) {
    index = entry;
    if (entry % 40 === 2) {
      const writer = new ByteWriter();
      beginBatch(writer, { session: 0, batchNo: entry, doneBelow: 0, commands: 1 });
      const knows = level > 1 && entry > 2 ? { knows: level } : {};
      appendCommand(writer, (into) =>
        encode(into, { kind: 'register-session', ttlMs: 12 * HOUR_MS, ...knows }),
      );
      write(false, [writer.finish()]);
      next.set(machine.liveSessionIds(Infinity).at(-1) as number, 1);
      continue;
    }
    const hasFolders = level >= FOLDER_QUOTAS_LEVEL && entry % 10 === 5;
    if (hasFolders || (level >= LIVE_SCANS_LEVEL && entry === 20)) {
      const [session, batchNo] = pick(...next);
      const commands = hasFolders ? Array.from({ length: 12 }, inFolders) : indexAmongRemovedKeys();
      const writer = new ByteWriter();
      beginBatch(writer, { session, batchNo, doneBelow: batchNo, commands: commands.length });
      for (const each of commands)
        appendCommand(writer, (into) => encode(into, each, { allowedBy: 1_000 }));
      next.set(session, batchNo + 1);
      write(false, [writer.finish()]);
      continue;
    }
    const batches = Array.from({ length: random.below(4) }, () => {
      const [session, batchNo] = pick(...next);
      const repeats = random.below(12) === 0 && batchNo > 1;
      const writer = new ByteWriter();
      const commands = 1 + random.below(6);
      const doneBelow = Math.max(1, batchNo - 3);
      beginBatch(writer, {
        session,
        batchNo: repeats ? batchNo - 1 : batchNo,
        doneBelow,
        commands,
      });
      for (let i = 0; i < commands; i++) appendCommand(writer, isRaised ? command : raise);
      isRaised = true;
      if (!repeats) next.set(session, batchNo + 1);
      return writer.finish();
    });
    write(random.below(50) === 0, batches);
  }
  return log.finish();
}

test.each(Object.entries(LOGS))('the log %s leaves the state that it always left', (name, kind) => {
  const log = join(DIRECTORY, `${name}.log.gz`);
  const sum = join(DIRECTORY, `${name}.sum.txt`);
  // Each log must be named to be rewritten, because these files record what released builds
  // produced.
  if (process.env['REWRITE'] === name) {
    writeFileSync(log, gzipSync(writeLog(kind)));
    writeFileSync(sum, sumOf(gunzipSync(readFileSync(log))));
  }
  expect(sumOf(gunzipSync(readFileSync(log)))).toBe(readFileSync(sum, 'utf8'));
});

/** The last put is refused only if the first step of the build gets past the removed keys. */
function indexAmongRemovedKeys(): EncodableCommand[] {
  const write = { principal: 'alice', namespace: 'aged', ...NOT_ONCE };
  const content = { value: encodeUtf8('{"s":"a"}'), contentType: '', tags: [], ttlMs: HOUR_MS };
  const put = (key: string): EncodableCommand => ({
    kind: 'put',
    ...write,
    ...content,
    key: encodeUtf8(key),
    conditions: [],
  });
  const prefix = new Uint8Array(0);
  const body = encodeIndexSpec({
    prefix,
    fields: [{ type: 'string', path: '/s' }],
    isUnique: true,
  });
  return [
    ...Array.from({ length: 200 }, (_, n) => put(`k${n}`)),
    { kind: 'delete-range', ...write, from: prefix, to: undefined, notAfter: undefined },
    put('x'),
    withLevel({
      kind: 'change-definition',
      ...write,
      id: indexId('aged', 's'),
      ifVersion: undefined,
      change: { kind: 'set', body },
    }),
    put('y'),
  ];
}

function withLevel(
  command: Omit<Extract<EncodableCommand, { kind: 'change-definition' }>, 'level'>,
): EncodableCommand {
  return { ...command, level: levelOfChange(DEFINITION_KINDS, command) };
}
