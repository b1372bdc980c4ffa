/** Tests which differences a checksum of the state detects, and which it must ignore. */
import { type Revision, revision } from '@kvstore/std';
import type { CompactCommand } from './commands/compact.ts';
import { keptPairs } from './keys/kept-pairs.ts';
import { del, put, TestMachine, write } from './machine.test-support.ts';
import { hex, type MemoryStore } from './keys/memory-store.test-support.ts';
import { STATE_START, StateSum, type SumLimits, type SumPoint } from './state-sum.ts';

const MINUTE = 60_000;
const WHOLE: SumLimits = { pairs: 1_000_000, bytes: 1_000_000_000 };
const never = (): boolean => false;

let machine: TestMachine;

/** The sums of a pass over the whole state. */
function passOver(store: MemoryStore, at: SumPoint, limits = WHOLE, isTimeUp = never): string[] {
  const sums: string[] = [];
  let from: Uint8Array | undefined = STATE_START;
  while (from !== undefined) {
    const sum: StateSum = new StateSum(store, from, at, limits);
    while (!sum.run(isTimeUp));
    sums.push(`${hex(from)}: ${sum.pairs} ${sum.hash}`);
    from = sum.nextSliceStart;
  }
  return sums;
}

const present = (): SumPoint => {
  const { revision: now, oldest } = machine.machine.retained;
  return { revision: now, oldest };
};

/** The same content as after a compaction: nothing is stored that only older reads need. */
function compacted(store: MemoryStore): MemoryStore {
  const cut = store.clone();
  const kept = new Set([...keptPairs(store)].map(({ key }) => hex(key)));
  for (const { key } of cut.pairs()) if (!kept.has(hex(key))) cut.delete(key);
  return cut;
}

const compact = (at: number): CompactCommand => ({
  kind: 'compact',
  ...write,
  revision: revision(at),
});

beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
  for (let minute = 1; minute <= 40; minute++) {
    const key = `k${minute % 7}`;
    const more = minute % 5 === 0 ? { ttlMs: 3 * MINUTE } : {};
    machine.run([minute % 11 === 0 ? del(key) : put(key, `v${minute}`, more)], {
      stamp: minute * MINUTE,
    });
  }
  machine.run([compact(20)], { stamp: 41 * MINUTE });
  expect(machine.machine.retained.oldest).toBe(20);
});

test('equal content in stores that were compacted differently has equal sums', () => {
  const cut = compacted(machine.store);
  expect(cut.pairs().length).toBeLessThan(machine.store.pairs().length);
  for (const limits of [WHOLE, { pairs: 1, bytes: 1 }, { pairs: 3, bytes: 1_000_000 }]) {
    for (let oldest = 20; oldest <= machine.machine.revision; oldest++) {
      const at = { revision: machine.machine.revision, oldest: oldest as Revision };
      expect(passOver(cut, at, limits)).toEqual(passOver(machine.store, at, limits));
    }
  }
});

test('a store that has started over has the same sums as one that has dropped its earlier history', () => {
  const keys = Array.from({ length: 7 }, (_, n) => del(`k${n}`));
  const to = revision(5_000);
  machine.run([...keys, { kind: 'advance-revision', ...write, to }]);
  machine.run([put('k1', 'a'), put('k2', 'b'), del('k1'), put('k3', 'c')]);
  expect(present()).toEqual({ revision: 5_004, oldest: to });
  const cut = compacted(machine.store);
  expect(cut.pairs().length).toBeLessThan(machine.store.pairs().length);
  const sums = passOver(machine.store, present());
  expect(passOver(cut, present())).toEqual(sums);
  expect(sums.map((sum) => sum.split(' ')[1])).toEqual([expect.anything(), '4', '4']);
});

test('what is written after the revision of the sum does not change it', () => {
  const at = present();
  const before = passOver(machine.store, at).slice(1);
  for (let minute = 42; minute <= 90; minute++) {
    machine.run([put(`k${minute % 3}`, 'later')], { stamp: minute * MINUTE });
  }
  expect(passOver(machine.store, at).slice(1)).toEqual(before);
});

test('the sum is the same in one step and in many', () => {
  let looks = 0;
  const oftenUp = (): boolean => ++looks % 2 === 0;
  for (let minute = 42; minute <= 300; minute++) {
    machine.run([put('often', `v${minute}`)], { stamp: minute * MINUTE });
  }
  const at = present();
  expect(passOver(machine.store, at, WHOLE, oftenUp)).toEqual(passOver(machine.store, at));
  expect(looks).toBeGreaterThan(10);
});

test('a slice that ends inside the history of a key is followed by the rest of it', () => {
  const limits = { pairs: 2, bytes: 1_000_000 };
  const cut = compacted(machine.store);
  const [early, late] = [present(), { ...present(), oldest: machine.machine.revision }];
  let from: Uint8Array | undefined = STATE_START;
  for (let slices = 0; from !== undefined; slices++) {
    const at = slices % 2 === 0 ? early : late;
    const [one, two] = [machine.store, cut].map((store) => {
      const sum = new StateSum(store, from as Uint8Array, at, limits);
      sum.run(never);
      return sum;
    }) as [StateSum, StateSum];
    expect([two.pairs, two.hash, two.nextSliceStart]).toEqual([
      one.pairs,
      one.hash,
      one.nextSliceStart,
    ]);
    from = one.nextSliceStart;
  }
});

test('one changed byte, one missing pair or one more pair gives another sum', () => {
  const at = present();
  const sums = passOver(machine.store, at);
  for (const { key, value } of compacted(machine.store).pairs()) {
    const missing = machine.store.clone();
    missing.delete(key);
    expect(passOver(missing, at)).not.toEqual(sums);
    if (value.length === 0) continue;
    const changed = machine.store.clone();
    const bytes = value.slice();
    bytes[bytes.length - 1]! ^= 0x10;
    changed.put(key, bytes);
    expect(passOver(changed, at)).not.toEqual(sums);
  }
  const more = new TestMachine(machine.store.clone());
  const [extra] = more.store.pairs().filter(({ key }) => key[0] === 1);
  const key = extra!.key.slice();
  key[key.length - 11]! ^= 1;
  key.fill(0xff, key.length - 8);
  key[key.length - 1] = 0xff - 25;
  more.store.put(key, extra!.value);
  expect(passOver(more.store, at)).not.toEqual(sums);
});
