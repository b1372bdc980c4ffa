import { type Failure, isFailure } from '@kvstore/contract';
import type { Share } from '@kvstore/std';
import { type WindowHold, WindowMemory } from './window-memory.ts';
import { Window } from './window.ts';

const windowOf = (key: string) => new Window({ limit: 1, reverse: false }, [{ key, row: key }]);
const WINDOW_BYTES = windowOf('000').bytes;

let serial = 0;

/** Holds different windows until one is refused. */
function fill(memory: WindowMemory, share: Share | undefined, isOpening: boolean) {
  const holds: WindowHold[] = [];
  for (;;) {
    const window = windowOf(String(serial++).padStart(3, '0'));
    const held: WindowHold | Failure = memory.hold(window, {
      share,
      isOpening,
    });
    if (isFailure(held)) return { holds, refusal: [holds.length, held.code] };
    holds.push(held);
  }
}

test('guests keep to their share, and new watches leave room for open ones', () => {
  const memory = new WindowMemory(16 * WINDOW_BYTES);
  const guests = { owner: 'guest', fraction: 1 / 2 };
  const filled = [
    fill(memory, guests, true),
    fill(memory, guests, false),
    fill(memory, undefined, true),
    fill(memory, undefined, false),
  ];
  expect(filled.map(({ refusal }) => refusal)).toEqual([
    [6, 'RATE_LIMITED'],
    [2, 'RATE_LIMITED'],
    [4, 'OVERLOADED'],
    [4, 'OVERLOADED'],
  ]);
  for (const hold of filled.flatMap(({ holds }) => holds)) hold.release();
  expect(memory.bytes).toBe(0);
  expect(fill(memory, guests, true).holds).toHaveLength(6);
});

test('a window that can never fit is refused for good', () => {
  const memory = new WindowMemory(WINDOW_BYTES);
  expect(fill(memory, undefined, true).refusal).toEqual([0, 'VALUE_TOO_LARGE']);
});
