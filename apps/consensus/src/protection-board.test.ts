import { systemClock } from '@kvstore/lifecycle';
import { ProtectionBoard } from './protection-board.ts';

test('the latest report of a gateway counts, and one that has stopped is forgotten', () => {
  let nowMs = 0;
  const board = new ProtectionBoard({ ...systemClock, monotonicMs: () => nowMs });
  const a = { gateway: 'a', isProtected: true };
  board.exchange({ gateway: 'b', isProtected: true });
  board.exchange({ gateway: 'b', isProtected: false });
  nowMs = 30_000;
  expect(board.exchange(a)).toEqual([
    { gateway: 'b', isProtected: false, ageMs: 30_000 },
    { ...a, ageMs: 0 },
  ]);
  nowMs = 40_000;
  expect(board.exchange(a)).toEqual([{ ...a, ageMs: 0 }]);
});
