import { logIndex } from '@kvstore/std';
import { CommitTimer } from './commit-timer.ts';

let nowMs: number;
let timer: CommitTimer;

beforeEach(() => {
  nowMs = 100;
  timer = new CommitTimer({ monotonicMs: () => nowMs, wallMs: () => 0 });
});

test('an entry records its queue time, its local disk time and its majority time', () => {
  const seconds: number[] = [];
  timer.onCommitted = (each) => seconds.push(each);
  timer.recordProposed(logIndex(7), 99);
  nowMs = 102;
  timer.recordDurable(logIndex(7));
  expect(timer.timesOf([7])).toEqual([]);
  nowMs = 104;
  timer.recordDurable(logIndex(7));
  timer.recordCommitted(logIndex(7));
  expect(timer.timesOf([6, 7, 8])).toEqual([{ index: 7, waitMs: 1, syncMs: 2, commitMs: 4 }]);
  expect(seconds).toEqual([0.005]);
});

test('followers may commit an entry before the leader has it on disk', () => {
  timer.recordProposed(logIndex(7), 100);
  nowMs = 103;
  timer.recordCommitted(logIndex(7));
  expect(timer.timesOf([7])).toEqual([{ index: 7, waitMs: 0, commitMs: 3 }]);
  nowMs = 109;
  timer.recordDurable(logIndex(8));
  expect(timer.timesOf([7])).toEqual([{ index: 7, waitMs: 0, syncMs: 9, commitMs: 3 }]);
});

test('what another leader commits at the same index has no times', () => {
  timer.recordProposed(logIndex(7), 100);
  timer.discardPending();
  timer.recordCommitted(logIndex(7));
  expect(timer.timesOf([7])).toEqual([]);
});

test('times of old entries are forgotten, and never mistaken for those of newer ones', () => {
  for (let index = 1; index <= 5_000; index++) {
    timer.recordProposed(logIndex(index), nowMs);
    timer.recordDurable(logIndex(index));
    timer.recordCommitted(logIndex(index));
  }
  expect(timer.timesOf([1, 5_000, 7_048]).map(({ index }) => index)).toEqual([5_000]);
});
