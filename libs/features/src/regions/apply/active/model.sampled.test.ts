/**
 * Random writes in two regions, whose pages are late, repeated, cut short or lost. The model keeps
 * every write forever, and the one with the highest stamp wins. The regions, which discard old
 * writes, must end with the same keys. Each region has a second replica, which restarts, and drops
 * the history below its watermark.
 */
import { type Batch, type Command, keptPairs, putOperation } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8, SeededRandom } from '@kvstore/std';
import { amount } from '@kvstore/testing';
import {
  del,
  type EntryOptions,
  put,
  TestMachine,
  write,
} from '../../../../../model/state-machine/src/machine.test-support.ts';
import {
  hex,
  MemoryStore,
} from '../../../../../model/state-machine/src/keys/memory-store.test-support.ts';
import { checkStore } from '../../../../../model/state-machine/src/store-check.test-support.ts';
import { Side, sync } from './regions.test-support.ts';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];
const MISSING = 'not-found';
const SEEDS = process.env['SEED']
  ? [Number(process.env['SEED'])]
  : Array.from({ length: amount(10, 300) }, (_, n) => n + 1);

class Replicated extends Side {
  #replica: TestMachine | undefined;

  static of(winsTies: boolean): Replicated {
    const side = new Replicated(winsTies);
    side.#replica = new TestMachine(side.store.clone());
    return side;
  }

  override entry(batches: readonly Batch[], options?: EntryOptions) {
    const outcomes = super.entry(batches, options);
    if (#replica in this) expect(this.#replica?.entry(batches, options)).toEqual(outcomes);
    return outcomes;
  }

  /** Afterwards the replica has only what every replica has to keep. */
  compareReplicas(): void {
    const kept = ({ store }: TestMachine) =>
      Array.from(keptPairs(store), ({ key, value }) => [key.slice(), value.slice()] as const);
    const [own, other] = [kept(this), kept(this.#replica as TestMachine)];
    expect(other.flat().map(hex).join()).toBe(own.flat().map(hex).join());
    const store = new MemoryStore();
    for (const [key, value] of other) store.put(key, value);
    this.#replica = new TestMachine(store);
  }
}

test.each(SEEDS)('both regions end with the last write of each key, seed %i', (seed) => {
  const random = new SeededRandom(seed);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const [a, b] = [Replicated.of(true), Replicated.of(false)];
  const model = new Map<string, { readonly rank: bigint; readonly text: string }>();
  /** Every write, keyed by region and stamp. */
  const written = new Map<string, string>();
  const seeded = pick([a, b]);
  for (const key of KEYS.slice(0, random.below(5))) {
    seeded.do(put(key, 'old'));
    model.set(key, { rank: 0n, text: 'old' });
  }
  for (const side of [a, b]) side.add();

  /** Records that `side` has written `keys`, in this order. */
  const wrote = (side: Side, keys: readonly string[]): void => {
    for (const [n, key] of keys.entries()) {
      const stamp = side.state.clock - keys.length + 1 + n;
      const rank = 2n * BigInt(stamp) + BigInt(side === a);
      written.set(`${side === a} ${stamp}`, side.text(key));
      if (rank > (model.get(key)?.rank ?? 0n)) model.set(key, { rank, text: side.text(key) });
    }
  };
  const converge = (): void => {
    sync(a, b);
    b.pull(a);
    const expected = KEYS.map((key) => model.get(key)?.text ?? MISSING);
    for (const side of [a, b]) expect(KEYS.map((key) => side.text(key))).toEqual(expected);
  };
  /** A backlog has only what its own region has written. */
  const expectNoEcho = (side: Side): void => {
    for (const { key, stamp } of side.read({ stamp: 0, key: undefined }).writes) {
      expect(written.get(`${side === a} ${stamp}`)).toBe(side.text(decodeUtf8(key)));
    }
  };
  const late = new Map<Side, Command[][]>([a, b].map((side) => [side, []]));
  for (let round = 0; round < 150; round++) {
    const [side, peer] = pick([[a, b] as const, [b, a] as const]);
    const [key, value] = [pick(KEYS), `v${round}`];
    const pages = late.get(side) ?? [];
    const live = KEYS.filter((each) => side.text(each) !== MISSING);
    const deliver = (): void => {
      const page = pick([...pages.slice(-3), ...pages.slice(-1), []]);
      for (const command of random.below(4) === 0 ? page.slice(0, 1) : page) {
        if (side.do(command).kind === 'rejected') break;
      }
    };
    const fetch = (): unknown => pages.push(side.fetch(peer).commands);
    pick<() => unknown>([
      () => [side.do(put(key, value)), wrote(side, [key])],
      () => [side.do(del(key)), wrote(side, [key])],
      () => [side.putChunks(key, [value, 'and', 'more']), wrote(side, [key])],
      () => {
        side.do({ ...del(key), kind: 'set-ttl', ttlMs: 1e12 });
        wrote(side, live.includes(key) ? [key] : []);
      },
      () => {
        const keys = [...new Set([key, pick(KEYS), pick(KEYS)])];
        const success = keys.map((each, n) =>
          n === 1
            ? ({ kind: 'delete', key: encodeUtf8(each) } as const)
            : putOperation(encodeUtf8(each), put(each, value)),
        );
        side.do({ kind: 'transaction', ...write, compares: [], success, failure: [] });
        wrote(side, keys);
      },
      () => {
        const range = { from: encodeUtf8(key), to: undefined, notAfter: undefined };
        side.do({ kind: 'delete-range', ...write, ...range });
        wrote(
          side,
          live.filter((each) => each >= key),
        );
      },
      () => {
        const nowMs = Math.max(a.machine.logTime, b.machine.logTime) + 1;
        for (const each of [side, peer]) {
          each.clock(nowMs);
          each.do(put(key, `${value} ${each === a}`));
          wrote(each, [key]);
        }
      },
      fetch,
      fetch,
      deliver,
      deliver,
      () => [fetch(), deliver()],
      () => side.clock(Math.max(side.machine.logTime + pick([0, 1]), peer.machine.logTime)),
      () => pick([() => side.compact(), () => side.restart(), () => side.compareReplicas()])(),
    ])();
    expectNoEcho(side);
    if (round % 15 === 14) converge();
    expect(side.pairs).toBeLessThanOrEqual(1 + 2 * KEYS.length);
  }

  converge();
  const ends = (side: Side) => KEYS.map((key) => Object(side.get(key)).expiresAt as unknown);
  expect(ends(a)).toEqual(ends(b));
  for (const side of [a, b]) {
    expect([side.pairs, side.state.backlog, side.machine.stagedTotals.uploads]).toEqual([1, 0, 0]);
    side.compareReplicas();
    checkStore(side.store);
  }
  expect([a.pull(b), b.pull(a)]).toEqual([[], []]);
});
