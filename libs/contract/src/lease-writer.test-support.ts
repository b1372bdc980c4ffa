/**
 * A thread that gives three leases in turn, without end: one that is valid, with the index 1, and two that are over by one of
 * the clocks, with the index 2. A reader that mixes them finds the index 2 valid.
 */
import { workerData } from 'node:worker_threads';
import { logIndex } from '@kvstore/std';
import { type GivenLease, LeaseBoard, type Moment } from './lease-board.ts';

const { memory, valid } = workerData as {
  readonly memory: SharedArrayBuffer;
  readonly valid: Moment;
};
const board = new LeaseBoard({ monotonicMs: () => 0, wallMs: () => 0 }, memory);
const durationMs = 100;
const current: GivenLease = { sentAt: valid, durationMs, commitIndex: logIndex(1) };
const over: readonly GivenLease[] = [
  { ...current, sentAt: { ...valid, monotonicMs: 0 }, commitIndex: logIndex(2) },
  { ...current, sentAt: { ...valid, wallMs: 0 }, commitIndex: logIndex(2) },
];
for (;;) {
  for (const lease of over) {
    board.give(current);
    board.give(lease);
  }
}
