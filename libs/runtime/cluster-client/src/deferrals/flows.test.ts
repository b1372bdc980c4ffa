import type { WriteRequest } from '@kvstore/state-machine';
import { SeededRandom } from '@kvstore/std';
import type { PendingWrite } from '../outstanding-batch.ts';
import { type Flow, flowOf, splitOffFlow } from './flows.ts';

const ORIGIN = { namespace: 'default', principal: 'alice', idempotencyKey: undefined };
const KEYS = 20;

/** Deletes the keys from `first` to `last`. */
function deletion(first: number, last: number, partOf: object) {
  const from = Uint8Array.of(first);
  const to = last === KEYS ? undefined : Uint8Array.of(last + 1);
  const command: WriteRequest =
    first === last
      ? { kind: 'delete', ...ORIGIN, partOf, key: from, conditions: [] }
      : { kind: 'delete-range', ...ORIGIN, partOf, from, to, notAfter: undefined };
  const settle = () => undefined;
  return { first, last, command, allowedBy: 0, bytesMax: 0, deadlineMs: 0, settle };
}

test('writes overtake a heavy flow, but never a write of the same key', () => {
  const random = new SeededRandom(1);
  const requests = [{}, {}];
  let passed = 0;
  for (let round = 0; round < 500; round++) {
    const queue = Array.from({ length: 8 }, () => {
      const first = random.below(KEYS);
      const last = random.below(4) === 0 ? Math.min(KEYS, first + random.below(6)) : first;
      return deletion(first, last, requests[random.below(2)] as object);
    });
    const sent = splitOffFlow(queue, flowOf((queue[0] as PendingWrite).command) as Flow).flat();
    const swapped = queue.flatMap((a, n) =>
      queue.slice(n).flatMap((b) => (sent.indexOf(b) < sent.indexOf(a) ? { a, b } : [])),
    );
    expect(new Set(sent).size).toBe(queue.length);
    expect(swapped.filter(({ a, b }) => a.first <= b.last && b.first <= a.last)).toEqual([]);
    passed += swapped.length;
  }
  expect(passed).toBeGreaterThan(1_000);
});
