/** Leases, through apply. */
import { encodeUtf8 } from '@kvstore/std';
import { lease as leaseQuery } from '@kvstore/testing';
import type { Command } from '../commands/command.ts';
import type { LeaseKeepAliveCommand } from '../commands/lease-keep-alive.ts';
import type { Write } from '../commands/write.ts';
import { applied, del, put, TestMachine } from '../machine.test-support.ts';
import { checkStore } from '../store-check.test-support.ts';
import type { Outcome } from '../outcomes/outcome.ts';
import type { LeaseQuery } from '../queries/lease.ts';
import { decodeResult } from '../queries/query.ts';

const write: Write = {
  namespace: 'default',
  principal: 'alice',
  idempotencyKey: undefined,
  digest: 0,
};
const grant = (ttlMs: number, more: Partial<Write> = {}): Command => {
  return { kind: 'lease-grant', ...write, ttlMs, ...more };
};
const keepAlive = (lease: number, namespace = 'default'): LeaseKeepAliveCommand => {
  return { kind: 'lease-keep-alive', ...write, idempotencyKey: undefined, lease, namespace };
};
const revoke = (lease: number): Command => ({ kind: 'lease-revoke', ...write, lease });

/** A machine with one session. Log time begins at 1,000. */
class Leases extends TestMachine {
  #session = 0;
  #batchNo = 0;

  constructor(level?: number) {
    super();
    this.raise(level);
    this.#session = this.register(1_000_000_000, { stamp: 1_000 });
  }

  do(...commands: readonly Command[]): readonly Outcome[] {
    this.#batchNo += 1;
    const batch = { session: this.#session, batchNo: this.#batchNo, doneBelow: 1, commands };
    return applied(this.entry([batch]));
  }

  grant(ttlMs = 10_000): number {
    const [outcome] = this.do(grant(ttlMs));
    return outcome?.kind === 'leased' ? outcome.lease : NaN;
  }

  told(lease: number): unknown {
    const bytes = this.machine.query(leaseQuery(lease), () => false);
    const result = decodeResult<LeaseQuery>('lease', bytes);
    if ('kind' in result) return result;
    const { keys = [], ...rest } = result.lease ?? {};
    return result.lease && { ...rest, keys: keys.map((key) => Buffer.from(key).toString()) };
  }
}

test('a lease expires atomically, with all its keys in one revision', () => {
  const machine = new Leases();
  const lease = machine.grant();
  machine.do(put('a', '1', { lease }), put('b', '2', { lease }), put('c', '3'));
  expect(machine.told(lease)).toEqual({
    ttlMs: 10_000,
    endsAt: 11_000,
    owner: 'alice',
    count: 2,
    keys: ['a', 'b'],
    next: undefined,
  });
  expect(machine.machine.nextDue).toBe(11_000);
  const { revision } = machine.machine;
  machine.clock(10_999);
  expect(machine.text('a')).toBe('1');
  machine.clock(11_000);
  expect([machine.text('a'), machine.text('b'), machine.text('c')]).toEqual([
    'not-found',
    'not-found',
    '3',
  ]);
  expect(machine.machine.revision).toBe(revision + 1);
  expect(machine.told(lease)).toBeUndefined();
  expect(machine.machine.leaseCount).toBe(0);
  checkStore(machine.store);
});

test('an extension counts from the time of its request', () => {
  const machine = new Leases();
  const lease = machine.grant();
  machine.do(put('a', '1', { lease }));
  machine.clock(8_000);
  expect(machine.do(keepAlive(lease))).toEqual([
    { kind: 'leased', lease, ttlMs: 10_000, expiresAt: 18_000 },
  ]);
  machine.clock(17_999);
  expect(machine.text('a')).toBe('1');
  machine.clock(18_000);
  expect(machine.text('a')).toBe('not-found');
  expect(machine.do(keepAlive(lease))).toMatchObject([{ kind: 'rejected', code: 7 }]);
});

test('a revoke deletes its keys at once, and a lease without keys takes no revision', () => {
  const machine = new Leases();
  const [lease, other] = [machine.grant(), machine.grant()];
  machine.do(put('a', '1', { lease }), put('b', '2', { lease }));
  expect(machine.do(revoke(lease), revoke(other), revoke(lease))).toMatchObject([
    { kind: 'lease-revoked', revision: 3, deleted: 2 },
    { kind: 'lease-revoked', revision: 3, deleted: 0 },
    { kind: 'rejected', code: 7 },
  ]);
  expect(machine.text('a')).toBe('not-found');
  machine.clock(1_000_000);
  expect(machine.machine.revision).toBe(3);
  checkStore(machine.store);
});

test('a key leaves its lease when it is written without it, deleted, or gets a time to live', () => {
  const machine = new Leases();
  const [lease, other] = [machine.grant(), machine.grant(20_000)];
  const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
  machine.do(...keys.map((key) => put(key, '1', { lease })));
  const onKey = { ...write, key: encodeUtf8('c'), conditions: [] };
  machine.do(
    put('a', '2'),
    del('b'),
    { kind: 'set-ttl', ...onKey, ttlMs: 50_000 },
    put('d', '2', { lease: other }),
    put('e', '2', { ttlMs: 'keep' }),
  );
  expect(machine.told(lease)).toMatchObject({ count: 2, keys: ['e', 'f'] });
  expect(machine.told(other)).toMatchObject({ count: 1, keys: ['d'] });
  checkStore(machine.store);
  machine.clock(11_000);
  expect(keys.map((key) => machine.text(key))).toEqual([
    '2',
    'not-found',
    '1',
    '2',
    'not-found',
    'not-found',
  ]);
  expect(machine.get('c')).toMatchObject({ expiresAt: 51_000, version: 2 });
});

test('a lease that is not there, or of another namespace, gets no keys', () => {
  const machine = new Leases();
  const lease = machine.grant();
  const refused = { kind: 'rejected', code: 7 };
  expect(
    machine.do(
      put('a', '1', { lease: lease + 1 }),
      put('a', '1', { lease, namespace: 'other' }),
      keepAlive(lease, 'other'),
      put('a', '1', { lease, ttlMs: 5 }),
      {
        kind: 'transaction',
        ...write,
        compares: [],
        success: [
          { ...put('a', '1'), kind: 'put' },
          { ...put('b', '1', { lease: 1 }), kind: 'put' },
        ],
        failure: [],
      },
    ),
  ).toMatchObject([refused, refused, refused, { kind: 'rejected', code: 1 }, refused]);
  expect(machine.machine.revision).toBe(0);
});

test('a lease has at most 1,000 keys, also when several are added at once', () => {
  const machine = new Leases();
  const lease = machine.grant();
  const keys = Array.from({ length: 999 }, (_, n) => `k${n}`);
  machine.do(...keys.map((key) => put(key, '', { lease })));
  const both = ['x', 'y'].map((key) => ({ ...put(key, '', { lease }), kind: 'put' as const }));
  expect(
    machine.do(
      { kind: 'transaction', ...write, compares: [], success: both, failure: [] },
      put('x', '', { lease }),
      put('y', '', { lease }),
      put('k7', 'again', { lease }),
    ),
  ).toMatchObject([{ code: 8 }, { kind: 'put' }, { code: 8 }, { kind: 'put', version: 2 }]);
  machine.clock(11_000);
  expect(machine.machine.statistics.keys).toBe(0);
  checkStore(machine.store);
});

test('the first entry of a term leaves every lease its time, but no more than 5 s', () => {
  const machine = new Leases();
  const [short, long] = [machine.grant(2_000), machine.grant(8_000)];
  machine.do(put('short', '1', { lease: short }), put('long', '1', { lease: long }));
  machine.entry([], { stamp: 2_900, opening: true });
  machine.clock(4_899);
  expect(machine.text('short')).toBe('1');
  machine.clock(4_900);
  expect(machine.text('short')).toBe('not-found');
  machine.entry([], { stamp: 8_000, opening: true });
  machine.clock(12_999);
  expect(machine.text('long')).toBe('1');
  machine.clock(13_000);
  expect(machine.text('long')).toBe('not-found');
  checkStore(machine.store);
});

test('many leases that expire together are spread over several entries, each atomically, before any other key', () => {
  const machine = new Leases();
  machine.do(...Array.from({ length: 600 }, (_, n) => put(`ttl${n}`, '', { ttlMs: 9_000 })));
  const leases = Array.from({ length: 12 }, () => machine.grant());
  for (const lease of leases) {
    machine.do(...Array.from({ length: 60 }, (_, n) => put(`${lease}/${n}`, '', { lease })));
  }
  machine.clock(11_000);
  expect(machine.machine.leaseCount).toBe(3);
  expect(machine.machine.statistics.keys).toBe(600 + 3 * 60);
  machine.clock(11_000);
  expect(machine.machine.leaseCount).toBe(0);
  expect(machine.machine.hasBackgroundWork).toBe(true);
  for (let entry = 0; entry < 2; entry++) machine.clock(11_000);
  expect(machine.machine.statistics.keys).toBe(0);
  checkStore(machine.store);
});

test('ids are never used again, and a retry with an idempotency key gets the same lease', () => {
  const machine = new Leases();
  const once = grant(5_000, { idempotencyKey: 'x' });
  const [first, second] = machine.do(once, grant(5_000));
  machine.restart();
  const [again, third] = machine.do(once, grant(5_000));
  expect(again).toEqual(first);
  const ids = [first, second, third].map((each) => each?.kind === 'leased' && each.lease);
  expect(new Set(ids).size).toBe(3);
  expect(machine.do(grant(999), grant(86_400_001))).toMatchObject([{ code: 1 }, { code: 1 }]);
});

test('one entry may grant any number of leases, and a restart changes no later id', () => {
  const [machine, restarted] = [new Leases(), new Leases()];
  const many = Array.from({ length: 3_000 }, () => grant(60_000));
  const idsOf = (each: Leases, commands: readonly Command[]): unknown[] =>
    each.do(...commands).map((outcome) => outcome.kind === 'leased' && outcome.lease);
  const ids = idsOf(machine, many);
  expect(new Set(ids).size).toBe(many.length);
  expect(idsOf(restarted, many)).toEqual(ids);
  restarted.restart();
  const next = idsOf(machine, [grant(60_000)]);
  expect(idsOf(restarted, [grant(60_000)])).toEqual(next);
  expect(ids).not.toContain(next[0]);
});

test('a lease records who granted it from feature level 8 on, and keeps that owner', () => {
  const leases = new Leases(7);
  const older = leases.grant();
  leases.raise(8);
  const newer = leases.grant();
  for (const lease of [older, newer]) {
    const bob = { principal: 'bob', lease };
    leases.do(put(`key-${lease}`, '', bob), { ...keepAlive(lease), ...bob });
  }
  leases.restart();
  const read = (id: number): unknown =>
    decodeResult(
      'lease',
      leases.machine.query(leaseQuery(id), () => false),
    );
  expect([older, newer].map(read)).toMatchObject([
    { lease: { count: 1, owner: undefined } },
    { lease: { count: 1, owner: 'alice' } },
  ]);
});
