/** Tests the cases that the model leaves out: large values, limits, other namespaces, levels and roles. */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { QuotaTable } from '@kvstore/features/quotas/apply';
import { assert, encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import { changes, range } from '@kvstore/testing';
import { quota } from '../features/definitions.test-support.ts';
import { put, write } from '../machine.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import type { LeasesResult } from '../queries/leases.ts';
import { startOver } from '../restore/start-over.ts';
import { checkStore } from '../store-check.test-support.ts';
import type { NestedOperation } from './branch.ts';
import { deleteOf, nested, putOf, span, WireMachine } from './nested.test-support.ts';

const HALF = 'x'.repeat(200 * 1_024);
const DAY = 86_400_000;
const NOTHING = new Uint8Array(0);
const INVALID = { code: RejectCode.invalidArgument };

let machine: WireMachine;
beforeEach(() => void (machine = new WireMachine()));

function grant(id: bigint, ttlMs = 60_000, namespace = 'default'): number {
  const outcome = machine.do({ kind: 'lease-grant', ...write, namespace, ttlMs, wide: { id } });
  assert(outcome.kind === 'leased', 'no lease');
  return outcome.lease;
}

describe('a large value', () => {
  test('keeps its chunks when only its lease changes, and is compared as a whole', () => {
    grant(7n);
    machine.do(nested([putOf('k', '', { uploaded: machine.uploaded(HALF, HALF) })]));
    machine.do(nested([putOf('k', '', { keepsValue: true, lease: 7n })]));
    machine.do(put('other', ''));
    machine.entry([], { stamp: 2_000 });
    expect(machine.get('k')).toMatchObject({ version: 2, leaseAlias: 7n, chunks: { count: 2 } });
    const compares = [
      { ...span('k', 'l'), target: 'value', relation: 'greater', operand: encodeUtf8(`${HALF}x`) },
    ] as const;
    expect(machine.do(nested([], { compares }))).toMatchObject({ branches: [true] });
    expect(machine.machine.stagedTotals).toEqual({ uploads: 0, bytes: 0, chunks: 2 });
    checkStore(machine.store);
  });

  test('is charged once, and the upload of the other list not at all', () => {
    machine.run([quota({ bytes: 4 * HALF.length + 2 })]);
    const [taken, other] = [machine.uploaded(HALF, HALF), machine.uploaded(HALF, HALF)];
    const failure = [putOf('k', '', { uploaded: other })];
    const success = [putOf('k', '', { uploaded: taken }), putOf('l', HALF)];
    expect(machine.do(nested(success, { failure }))).toMatchObject({ kind: 'nested' });
    expect(machine.machine.table(QuotaTable).all).toMatchObject([
      { bytes: 3 * HALF.length + 2, uploadBytes: 0 },
    ]);
  });

  test('that is missing, or named twice, leaves the other writes undone', () => {
    const uploaded = machine.uploaded('a');
    const both = [putOf('a', '', { uploaded }), putOf('b', '', { uploaded })];
    expect(machine.do(nested(both))).toMatchObject(INVALID);
    expect(machine.do(nested(both.slice(1), { namespace: 'other' }))).toMatchObject({
      code: RejectCode.uploadNotFound,
    });
    const longer = { ...uploaded, chunks: { ...uploaded.chunks, bytes: 2 } };
    expect(
      machine.do(nested([putOf('a', 'v'), putOf('b', '', { uploaded: longer })])),
    ).toMatchObject(INVALID);
    expect(machine.machine.revision).toBe(0);
  });

  test('that is uploaded again for a retry is the same request', () => {
    const send = (value: string) =>
      machine.do(
        nested([putOf('k', '', { uploaded: machine.uploaded(value) })], { idempotencyKey: 'once' }),
      );
    expect(send('a')).toEqual(send('a'));
    expect(send('ab')).toMatchObject({ code: RejectCode.idempotencyConflict, revision: 1 });
  });
});

describe('a wide lease', () => {
  test('has more than 1,000 keys, whose changes name its id after its end', () => {
    grant(-7n);
    const puts = Array.from({ length: 1_001 }, (_, n) => putOf(`k${n}`, '', { lease: -7n }));
    machine.do(nested(puts));
    const asked = { kind: 'lease', namespace: 'default', lease: -7n, from: NOTHING } as const;
    expect(machine.ask({ ...asked, withoutKeys: true })).toMatchObject({
      lease: { count: 1_001, keys: [] },
    });
    expect(machine.do({ kind: 'lease-revoke', ...write, lease: -7n })).toMatchObject({
      deleted: 1_001,
      revision: 2,
    });
    expect(machine.ask(changes(0, { bytesMax: 1 }))).toMatchObject({
      changes: [{ record: { leaseAlias: -7n } }],
    });
  });

  test('gets its full TTL again after an election', () => {
    grant(7n, 100 * DAY);
    machine.entry([], { stamp: 99 * DAY, opening: true });
    machine.clock(199 * DAY - 1);
    expect(machine.machine.leaseCount).toBe(1);
    machine.clock(199 * DAY);
    expect(machine.machine.leaseCount).toBe(0);
  });

  test('lives for 1 s to 9,000,000,000 s', () => {
    const outcomes = [999, 9e12, 9e12 + 1].map((ttlMs) =>
      machine.do({ kind: 'lease-grant', ...write, ttlMs, wide: { id: 0n } }),
    );
    expect(outcomes).toMatchObject([INVALID, { kind: 'leased' }, INVALID]);
  });

  test('has an id that no other lease of its namespace gets, also after a restart', () => {
    const next = (machine.machine.appliedIndex + 3) * 1_024;
    const own = grant(BigInt(next));
    grant(BigInt(next), 60_000, 'other');
    machine.restart();
    expect(machine.do({ kind: 'lease-grant', ...write, ttlMs: 5_000 })).toMatchObject({
      lease: next + 1,
    });
    const keepAlive = { kind: 'lease-keep-alive', ...write, lease: BigInt(own) } as const;
    expect(machine.do(keepAlive)).toMatchObject({ code: RejectCode.leaseNotFound });
    const listed = machine.ask({ kind: 'leases', namespace: 'default', from: 0 });
    expect(listed).toEqual({ ids: [next, next + 1].map(BigInt), next: undefined });
  });

  test('is listed once, over several pages', () => {
    const ids = Array.from({ length: 100 }, (_, n) => BigInt(-1 - n));
    for (const id of ids) grant(id);
    const pageFrom = (from: number) =>
      machine.ask({ kind: 'leases', namespace: 'default', from }, true) as LeasesResult;
    const first = pageFrom(0);
    expect([...first.ids, ...pageFrom(first.next ?? 0).ids]).toEqual(ids);
  });

  test('is named by the keys that our other writes attach, until they leave it', () => {
    machine.do(put('k', 'v', { lease: grant(7n) }));
    expect(machine.get('k')).toMatchObject({ leaseAlias: 7n });
    machine.do({ kind: 'set-ttl', ...write, key: encodeUtf8('k'), conditions: [], ttlMs: 5 });
    expect(machine.get('k')).not.toHaveProperty('leaseAlias');
  });

  test('ends with a restore from files, which frees its id', () => {
    grant(7n);
    machine.do(nested([putOf('k', 'v', { lease: 7n })]));
    Array.from(
      startOver(machine.store, APPLY_FEATURES, {
        revision: revision(1e9),
        idBase: 0,
        logTime: logTimeMs(5_000),
      }),
    );
    machine.restart();
    const again = { kind: 'lease-grant', ...write, ttlMs: 5_000, wide: { id: 7n } } as const;
    expect([machine.text('k'), ...machine.run([again])]).toMatchObject([
      'not-found',
      { kind: 'leased' },
    ]);
  });
});

test('a mark drops nothing, and concerns only its namespace', () => {
  for (const value of ['1', '2', '3']) machine.do(put('k', value));
  machine.do({ kind: 'mark-compacted', ...write, revision: revision(3) });
  const at = { revision: revision(2), logTime: undefined };
  expect(machine.ask(range({ at }))).toMatchObject({ count: 1 });
  const oldest = ['default', 'other'].map((namespace) =>
    machine.ask({ kind: 'compaction', namespace }),
  );
  expect(oldest).toEqual([{ oldest: 3 }, { oldest: 1 }]);
});

test('keys that have expired, and wait for their removal, are neither compared nor counted', () => {
  machine.run(Array.from({ length: 100 }, (_, n) => put(`k${n}`, '', { ttlMs: 5 })));
  const compares = [
    { ...span('k', ''), target: 'version', relation: 'equal', operand: 0 },
  ] as const;
  const [outcome] = machine.run([nested([deleteOf('k', '')], { compares })], { stamp: 2_000 });
  expect(outcome).toMatchObject({ branches: [true], deleted: [0] });
  expect(machine.machine.statistics.keys).toBeGreaterThan(0);
});

test.each<[string, readonly NestedOperation[]]>([
  ['too many operations', Array.from({ length: 4_097 }, () => deleteOf('k'))],
  ['a bound that is too long', [deleteOf('a', 'b'.repeat(1_026))]],
  ['a value and the wish to keep it', [putOf('k', 'v', { keepsValue: true })]],
  ['a lease and the wish to keep it', [putOf('k', 'v', { keepsLease: true, lease: 7n })]],
])('a list that does not run is invalid with %s', (_, failure) => {
  expect(machine.do(nested([], { failure }))).toMatchObject(INVALID);
});

test('below feature level 17 all of these commands are refused', () => {
  machine = new WireMachine(16);
  const uploadedPut = { ...put('k', ''), uploaded: machine.uploaded('a') };
  for (const command of [
    nested([]),
    { kind: 'transaction', ...write, compares: [], success: [uploadedPut], failure: [] },
    { kind: 'lease-grant', ...write, ttlMs: 5_000, wide: { id: 0n } },
    { kind: 'lease-keep-alive', ...write, lease: 7n },
    { kind: 'lease-revoke', ...write, lease: 7n },
    { kind: 'mark-compacted', ...write, revision: revision(0) },
  ] as const) {
    expect(machine.do(command)).toMatchObject({ code: RejectCode.featureLevel });
  }
});

test('a store that is not a primary refuses these commands', () => {
  machine.do({ kind: 'mirror-control', ...write, action: { kind: 'demote', copied: revision(0) } });
  expect(machine.do(nested([putOf('k', 'v')]))).toMatchObject({ code: RejectCode.notPrimary });
});
