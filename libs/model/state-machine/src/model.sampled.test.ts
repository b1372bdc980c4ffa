/** Compares random logs with the model, with another store, and across crashes. */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { encodeUtf8, logIndex, logTimeMs, type Revision, term } from '@kvstore/std';
import { amount } from '@kvstore/testing';
import type { Batch, Command } from './commands/command.ts';
import type { Condition } from './commands/write.ts';
import { FEATURE_LEVEL } from './feature-level.ts';
import { keptPairs } from './keys/kept-pairs.ts';
import { del, put } from './machine.test-support.ts';
import { hex, MemoryStore } from './keys/memory-store.test-support.ts';
import { Model, type ModelValue } from './model.test-support.ts';
import { decodeOutcomes } from './outcomes/outcome-codec.ts';
import { decodeResult } from './queries/query.ts';
import { type AppliedEntry, StateMachine } from './state-machine.ts';
import { checkStore } from './store-check.test-support.ts';
import { decodeRecord, type StoredRecord } from './records/stored-record.ts';
import * as fc from 'fast-check';

const NAMESPACES = ['a', 'a.b'];
const KEYS = ['k', 'k\0', 'k\0\u0001', 'kk', '\0'];
const SESSIONS = 3;
const LEASE_TTLS = [1_000, 1_000, 4_000, 8_000];

const revisions = fc.array(fc.nat(12) as unknown as fc.Arbitrary<Revision>, { maxLength: 4 });
const condition: fc.Arbitrary<Condition> = fc.oneof(
  fc.record({ kind: fc.constant('mod-revision-in' as const), revisions }),
  fc.record({ kind: fc.constant('mod-revision-not-in' as const), revisions }),
  fc.record({ kind: fc.constant('version-is' as const), version: fc.nat(3) }),
  fc.record({ kind: fc.constantFrom('exists' as const, 'absent' as const) }),
);
const onKey = fc.record({
  namespace: fc.constantFrom(...NAMESPACES),
  key: fc.oneof(
    { weight: 20, arbitrary: fc.constantFrom(...KEYS).map(encodeUtf8) },
    { weight: 1, arbitrary: fc.constant(new Uint8Array(0)) },
  ),
  conditions: fc.oneof(
    { weight: 3, arbitrary: fc.constant([]) },
    { weight: 2, arbitrary: fc.array(condition, { maxLength: 2 }) },
  ),
  principal: fc.constantFrom('alice', 'bob'),
  idempotencyKey: fc.option(fc.constantFrom('', 'x', 'x\0', 'x;ttl=1m', 'x;ttl=59s', ';ttl=2h'), {
    nil: undefined,
    freq: 3,
  }),
  digest: fc.nat(1),
});
const content = fc.record({
  value: fc.uint8Array({ maxLength: 6 }),
  contentType: fc.constantFrom('text/plain', '', 'ünusual/…'),
  tags: fc.array(fc.record({ name: fc.constant('t'), value: fc.string() }), { maxLength: 2 }),
  ttlMs: fc.option(fc.constantFrom(1, 500, 3000, 90_000_000), { nil: undefined }),
});
const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.tuple(onKey, content).map(([a, b]): Command => put('', '', { ...a, ...b })),
  },
  { weight: 3, arbitrary: onKey.map((a): Command => del('', a)) },
  { weight: 1, arbitrary: fc.constant<Command>({ kind: 'keep-alive' }) },
  { weight: 1, arbitrary: fc.constant<Command>({ kind: 'malformed', reason: 'truncated' }) },
  {
    weight: 1,
    arbitrary: fc
      .constantFrom(800, 4000, 30_000)
      .map((ttlMs): Command => ({ kind: 'register-session', ttlMs, knows: FEATURE_LEVEL })),
  },
);
/** The third entry grants the first leases. The last of these ids is never granted. */
const lease = fc.nat(LEASE_TTLS.length).map((place) => 3 * 1024 + place);
const write = fc.record({
  namespace: fc.constantFrom(...NAMESPACES),
  principal: fc.constant('alice'),
  idempotencyKey: fc.constant(undefined),
  digest: fc.constant(0),
});
const leasing: fc.Arbitrary<Command> = fc.oneof(
  { weight: 8, arbitrary: command },
  {
    weight: 8,
    arbitrary: fc.tuple(onKey, content, lease).map(([a, b, id]): Command => {
      // Why not always: a put with a lease and a time to live is refused.
      const ttlMs = b.ttlMs === 1 ? 1 : undefined;
      return put('', '', { ...a, ...b, ttlMs, lease: id });
    }),
  },
  {
    weight: 4,
    arbitrary: fc.tuple(write, lease, fc.constantFrom(1, 1, 1, 2, 3)).map(([a, id, what]) => {
      if (what === 1) return { kind: 'lease-keep-alive', ...a, lease: id } as const;
      if (what === 2) return { kind: 'lease-revoke', ...a, lease: id } as const;
      return { kind: 'lease-grant', ...a, ttlMs: 3_000 } as const;
    }),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(write, fc.nat(12))
      .map(([a, at]): Command => ({ kind: 'compact', ...a, revision: at as Revision })),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(write, fc.constantFrom(0, 120_000, 200_000), fc.nat(4))
      .map(([a, ageMs, kept]): Command => ({
        kind: 'set-retention',
        ...a,
        ageMs,
        revisions: kept,
      })),
  },
);
/** The fourth entry begins the first uploads. The last of these ids is never assigned. */
const UPLOADS = 8;
const upload = fc.nat(UPLOADS).map((place) => 4 * 1024 + place);
/** Chunks have one byte, so their number is the size of the value. The fifth entry adds the first chunk. */
const chunksOf = (id: number): number => (id % 4) + 1;
const chunk = (id: number, n: number): Command => {
  const fields = { principal: '', idempotencyKey: undefined, digest: 0 };
  const bytes = Uint8Array.of(16 * (id % 16) + n);
  return { kind: 'upload-chunk', namespace: 'a', ...fields, upload: id, n, bytes };
};
const uploading: fc.Arbitrary<Command> = fc.oneof(
  { weight: 8, arbitrary: leasing },
  {
    weight: 3,
    arbitrary: fc.tuple(upload, fc.nat(5)).map(([id, n]) => chunk(id, n)),
  },
  {
    weight: 12,
    arbitrary: fc
      .tuple(onKey, content, lease, upload, fc.nat(9))
      .map(([a, b, leased, id, what]): Command => {
        const namespace = what === 0 ? a.namespace : 'a';
        const size = chunksOf(id) + (what === 2 ? 1 : 0);
        const chunks = { upload: id, count: size, bytes: size };
        const value = { ...put('', '', { ...a, ...b, namespace }), value: new Uint8Array(0) };
        const more = what === 1 ? { ttlMs: undefined, lease: leased } : {};
        return { ...value, ...more, kind: 'put-upload', chunks, checksum: 9 };
      }),
  },
  {
    weight: 3,
    arbitrary: fc
      .tuple(onKey, content)
      .map(([a, { ttlMs }]): Command => ({ kind: 'set-ttl', ...a, ttlMs })),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(write, upload)
      .map(([a, id]): Command => ({ kind: 'upload-discard', ...a, upload: id })),
  },
);
/** Only an empty store moves its revision ahead. */
const beginningAnew = fc.integer({ min: 5, max: 40 }).map((to): Command[] => {
  const principal = { principal: '', idempotencyKey: undefined, digest: 0 };
  const removals = NAMESPACES.flatMap((namespace) =>
    KEYS.map((key) => del(key, { namespace, ...principal })),
  );
  const advance = { namespace: 'a', ...principal, to: to as Revision };
  return [...removals, { kind: 'advance-revision', ...advance }];
});
/** The first entry registers sessions from 1 on. The last of these numbers is never registered. */
const batchOf = (commands: fc.Arbitrary<Command[]>): fc.Arbitrary<Batch> =>
  fc.record({
    session: fc.oneof(
      { weight: 1, arbitrary: fc.constant(0) },
      { weight: 9, arbitrary: fc.nat(SESSIONS).map((place) => 1024 + place) },
    ),
    batchNo: fc.oneof(
      { weight: 9, arbitrary: fc.nat(9) },
      { weight: 1, arbitrary: fc.integer({ min: 4094, max: 4104 }) },
    ),
    doneBelow: fc.oneof(
      { weight: 9, arbitrary: fc.nat(5) },
      { weight: 1, arbitrary: fc.constant(8192) },
    ),
    commands,
  });
const entryShapeOf = (commands: fc.Arbitrary<Command[]>) =>
  fc.record({
    opening: fc.oneof(
      { weight: 5, arbitrary: fc.constant(false) },
      { weight: 1, arbitrary: fc.constant(true) },
    ),
    advance: fc.oneof(
      { weight: 4, arbitrary: fc.nat(400) },
      { weight: 2, arbitrary: fc.integer({ min: -500, max: 4000 }) },
      { weight: 1, arbitrary: fc.constant(undefined) },
      { weight: 1, arbitrary: fc.constantFrom(70_000, 86_400_000) },
    ),
    batches: fc.array(batchOf(commands), { maxLength: 4 }),
  });
type EntryShape = typeof entryShapeOf extends (...args: never) => fc.Arbitrary<infer Shape>
  ? Shape
  : never;

const registration = [800, 4000, 1_000_000_000]
  .slice(0, SESSIONS)
  .map((ttlMs): Command => ({ kind: 'register-session', ttlMs }));
const first: EntryShape = {
  opening: true,
  advance: 0,
  batches: [{ session: 0, batchNo: 1, doneBelow: 1, commands: registration }],
};
const of = (batchNo: number, commands: readonly Command[]): EntryShape => {
  const batches = [{ session: 1024 + SESSIONS - 1, batchNo, doneBelow: 1, commands }];
  return { opening: false, advance: 0, batches };
};
const raised = [
  of(1, [{ kind: 'raise-level', level: FEATURE_LEVEL, sessions: 'any' }]),
  of(
    2,
    LEASE_TTLS.map((ttlMs, n): Command => {
      const namespace = NAMESPACES[n === 1 ? 1 : 0] as string;
      const more = { namespace, principal: '', idempotencyKey: undefined, digest: 0 };
      return { kind: 'lease-grant', ttlMs, ...more };
    }),
  ),
  of(
    3,
    Array.from({ length: UPLOADS }, (): Command => {
      const more = { principal: '', idempotencyKey: undefined, digest: 0, conditions: [] };
      return { kind: 'upload-begin', namespace: 'a', key: encodeUtf8('k'), bytes: 0, ...more };
    }),
  ),
  of(
    4,
    Array.from({ length: UPLOADS }, (_, place) => 4 * 1024 + place).flatMap((id) =>
      Array.from({ length: chunksOf(id) }, (_, n) => chunk(id, n)),
    ),
  ),
];

function entriesOf(shapes: readonly EntryShape[]): AppliedEntry[] {
  let now = 1_000_000;
  return shapes.map(({ opening, advance, batches }, i) => {
    now += Math.max(0, advance ?? 0);
    const stamp = advance === undefined ? undefined : logTimeMs(advance < 0 ? now + advance : now);
    return { index: logIndex(i + 1), term: term(1), opening, stamp, batches };
  });
}

const shapesOf = (commands: fc.Arbitrary<Command[]>): fc.Arbitrary<EntryShape[]> =>
  fc.array(entryShapeOf(commands), { minLength: 1, maxLength: 14 });
const log = fc.oneof(
  shapesOf(fc.array(command, { maxLength: 4 })).map((shapes) => entriesOf([first, ...shapes])),
  // An entry without commands comes before each one with commands, because the model has no limit
  // on how much an entry removes.
  shapesOf(
    fc.oneof(
      { weight: 8, arbitrary: fc.array(uploading, { maxLength: 4 }) },
      { weight: 1, arbitrary: beginningAnew },
    ),
  ).map((shapes) => {
    const slices = shapes.flatMap(({ batches, ...clock }) => [
      { ...clock, batches: [] },
      { opening: false, advance: undefined, batches },
    ]);
    return entriesOf([first, ...raised, ...slices]);
  }),
);

function plain(value: ModelValue | undefined): unknown {
  if (value?.command === undefined) return undefined;
  const { contentType, tags, value: bytes } = value.command;
  return {
    kind: 'value',
    modRevision: value.revision,
    createRevision: value.createRevision,
    version: value.version,
    createdAt: value.createdAt,
    updatedAt: value.updatedAt,
    expiresAt: value.expiresAt,
    lease: value.lease,
    contentType,
    tags,
    value: [...bytes],
  };
}

function found(machine: StateMachine, namespace: string, key: Uint8Array, at?: number): unknown {
  const result = machine.get(namespace, key, at as Revision | undefined);
  if (result.kind !== 'found') return result.kind === 'not-found' ? undefined : result;
  const record: StoredRecord = decodeRecord(result.record.slice());
  if (record.kind !== 'value') return record;
  const { chunks, checksum: _, ...rest } = record;
  if (chunks === undefined) return { ...rest, value: [...record.value] };
  const value = Array.from({ length: chunks.count }, (_each, n) => {
    const query = { kind: 'chunk', upload: chunks.upload, n } as const;
    const result = decodeResult(
      'chunk',
      machine.query(query, () => false),
    );
    return 'chunk' in result ? [...(result.chunk ?? [-1])] : [];
  });
  return { ...rest, value: value.flat() };
}

function expectSameState(machine: StateMachine, model: Model): void {
  expect(machine.revision).toBe(model.revision);
  expect(machine.logTime).toBe(model.logTime);
  expect(machine.statistics).toEqual(model.statistics);
  expect(machine.retained.oldest).toBe(model.oldest);
  const nextEnd = model.nextEnd;
  // Chunks whose history ends wake the machine, too.
  if (nextEnd === undefined && machine.stagedTotals.chunks > 0) return;
  if (nextEnd === undefined) expect(machine.nextDue).toBeUndefined();
  else expect(machine.nextDue).toBeLessThanOrEqual(nextEnd);
}

function expectSameHistory(machine: StateMachine, model: Model): void {
  for (const namespace of NAMESPACES) {
    for (const key of KEYS.map(encodeUtf8)) {
      expect(found(machine, namespace, key)).toEqual(
        plain(model.at(namespace, key, model.revision)),
      );
      for (let at = 0; at <= model.revision; at++) {
        const { oldest } = model;
        const value = plain(model.at(namespace, key, at));
        const expected = at < oldest ? { kind: 'compacted', oldest } : value;
        expect(found(machine, namespace, key, at)).toEqual(expected);
      }
      expect(found(machine, namespace, key, model.revision + 1)).toEqual({ kind: 'future' });
    }
  }
}

function expectSameSessions(machine: StateMachine, model: Model): void {
  for (let id = 1024; id <= 1024 + SESSIONS; id++) {
    const session = model.sessions.get(id);
    for (const batchNo of [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 4094, 4095, 4096, 4097, 4098]) {
      const stored = machine.storedOutcome(id, batchNo);
      const outcome = typeof stored === 'string' ? stored : decodeOutcomes(stored);
      if (session === undefined) expect(outcome).toBe('unknown-session');
      else if (batchNo < session.doneBelow) expect(outcome).toEqual({ kind: 'stale' });
      else expect(outcome).toEqual(session.outcomes.get(batchNo) ?? 'not-applied');
    }
  }
}

function keptOf(store: MemoryStore): readonly (readonly [string, string])[] {
  return [...keptPairs(store)].map(({ key, value }) => [hex(key), hex(value)]);
}

describe('random logs', () => {
  test('outcomes, counters and every revision are those of the model', async () => {
    await fc.assert(
      fc.property(log, (entries) => {
        const store = new MemoryStore();
        const machine = new StateMachine(store, APPLY_FEATURES);
        const model = new Model();
        for (const entry of entries) {
          const result = machine.apply(entry);
          expect(result.outcomes).toEqual(model.apply(entry));
          expect(result.revision).toBe(model.revision);
          expectSameState(machine, model);
        }
        expectSameHistory(machine, model);
        expectSameSessions(machine, model);
        checkStore(store);
      }),
      { numRuns: amount(150, 400) },
    );
  });

  test('a machine recreated for every entry, without a session cache, writes the same bytes (I14)', async () => {
    await fc.assert(
      fc.property(log, (entries) => {
        const stores = [new MemoryStore(), new MemoryStore()] as const;
        const lasting = new StateMachine(stores[0], APPLY_FEATURES);
        for (const entry of entries) {
          const fresh = new StateMachine(stores[1], APPLY_FEATURES, { sessionCacheEntriesMax: 0 });
          expect(fresh.apply(entry).encoded).toEqual(lasting.apply(entry).encoded);
          expect(stores[1].dump()).toEqual(stores[0].dump());
        }
      }),
      { numRuns: amount(25, 150) },
    );
  });

  test('data below the watermark can be dropped at any time without a visible effect', async () => {
    await fc.assert(
      fc.property(log, (entries) => {
        const stores = [new MemoryStore(), new MemoryStore()] as const;
        const [whole, cut] = stores.map((store) => new StateMachine(store, APPLY_FEATURES)) as [
          StateMachine,
          StateMachine,
        ];
        for (const entry of entries) {
          expect(cut.apply(entry).encoded).toEqual(whole.apply(entry).encoded);
          const kept = keptOf(stores[1]);
          expect(kept).toEqual(keptOf(stores[0]));
          const keys = new Set(kept.map(([key]) => key));
          for (const { key } of stores[1].pairs()) {
            if (!keys.has(hex(key))) stores[1].delete(key);
          }
          for (const namespace of NAMESPACES) {
            for (const key of KEYS.map(encodeUtf8)) {
              for (let at = 0; at <= whole.revision; at++) {
                const now = found(whole, namespace, key, at);
                expect(found(cut, namespace, key, at)).toEqual(now);
              }
            }
          }
        }
      }),
      { numRuns: amount(25, 150) },
    );
  });

  test('a crash at any entry, with the store as of any earlier one, replays to the same bytes (I13)', async () => {
    await fc.assert(
      fc.property(log, (entries) => {
        const store = new MemoryStore();
        const machine = new StateMachine(store, APPLY_FEATURES);
        const durable = [store.clone()];
        const outcomes = entries.map((entry) => {
          const { encoded } = machine.apply(entry);
          durable.push(store.clone());
          return encoded;
        });
        durable.forEach((checkpoint, crash) => {
          const recovered = new StateMachine(checkpoint, APPLY_FEATURES);
          for (const [i, entry] of entries.entries()) {
            if (i >= crash) expect(recovered.apply(entry).encoded).toEqual(outcomes[i]);
          }
          expect(checkpoint.dump()).toEqual(store.dump());
        });
      }),
      { numRuns: amount(20, 80) },
    );
  });
});
