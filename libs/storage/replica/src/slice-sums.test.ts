/** Tests when a storage reports the checksum of a slice, and when it does not. */
import type { SumRequest } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { STATE_START, StateMachine } from '@kvstore/state-machine';
import { logIndex, type LogIndex, logTimeMs, revision, term } from '@kvstore/std';
import { MemoryReplicaStore, positionAt, realClock, realTimers } from '@kvstore/testing';
import { SliceSums } from './slice-sums.ts';
import { Waiters } from './waiters.ts';

const VERSIONS = Uint8Array.of(1);

let machine: StateMachine;
let waiters: Waiters;
let sums: SliceSums;
let serves: boolean;
let failures: unknown[];
let store: MemoryReplicaStore;

beforeEach(() => {
  store = new MemoryReplicaStore();
  machine = new StateMachine(store, APPLY_FEATURES);
  waiters = new Waiters(realClock, realTimers);
  serves = true;
  failures = [];
  const served = {
    isServing: () => serves,
    stateMachine: () => machine,
    clusterTag: () => 7,
    appliedPosition: () => ({ index: machine.appliedIndex, revision: machine.revision }),
    need: () => undefined,
    tryConfineError: (error: unknown) => error instanceof RangeError,
    onFailure: (error: unknown) => failures.push(error),
  };
  sums = new SliceSums({ store, served, waiters, clock: realClock, timers: realTimers });
  apply(3);
});
afterEach(() => waiters.failAll());

function apply(count: number): void {
  for (let i = 0; i < count; i++) {
    const index = logIndex(machine.appliedIndex + 1);
    const stamp = logTimeMs(index * 1_000);
    machine.apply({ index, term: term(1), opening: false, stamp, batches: [] });
    store.endEntry(positionAt(index), 0);
    waiters.notifyReached({ index, revision: machine.revision });
  }
}

const request = (index: number, from: Uint8Array): SumRequest => ({
  kind: 'sum',
  clusterTag: 1,
  index: index as LogIndex,
  revision: revision(0),
  oldest: revision(0),
  pairs: 100,
  bytes: 10_000,
  from,
});

test('the state without revisions is summed exactly after the entry that was named', async () => {
  const now = await sums.sumOf(request(3, STATE_START));
  const later = sums.sumOf(request(5, STATE_START));
  apply(4);
  const sum = await later;
  expect(sum?.pairs).toBe(now?.pairs);
  expect(sum?.hash).not.toBe(now?.hash);
  expect(await sums.sumOf(request(5, STATE_START))).toBeUndefined();
  expect(await sums.sumOf(request(3, VERSIONS))).toBeDefined();
});

test('a storage that is not serving, or stops serving, reports no sum', async () => {
  const waiting = sums.sumOf(request(9, VERSIONS));
  waiters.failAll();
  expect(await waiting).toBeUndefined();
  serves = false;
  expect(await sums.sumOf(request(3, VERSIONS))).toBeUndefined();
});

test('a storage sums at most eight slices concurrently', async () => {
  const all = Array.from({ length: 9 }, () => sums.sumOf(request(3, VERSIONS)));
  const told = await Promise.all(all);
  expect(told.filter((sum) => sum !== undefined)).toHaveLength(8);
  expect(await sums.sumOf(request(3, VERSIONS))).toBeDefined();
});

test('damage found while summing is reported, and the other storage gets no sum', async () => {
  const damage = new Error('a block has a wrong checksum');
  store.scan = () => {
    throw damage;
  };
  expect(await sums.sumOf(request(3, STATE_START))).toBeUndefined();
  expect(await sums.sumOf(request(3, VERSIONS))).toBeUndefined();
  expect(failures).toEqual([damage, damage]);
});
