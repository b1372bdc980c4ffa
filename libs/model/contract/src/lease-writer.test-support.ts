/**
 * A thread that endlessly writes three leases in turn: a valid one with index 1, and two with index
 * 2 that have each expired on one of the clocks. A torn read would show index 2 as valid.
 */
import { workerData } from 'node:worker_threads';
import { logIndex } from '@kvstore/std';
import { type GrantedLease, LeaseBoard, type Moment } from './lease-board.ts';

const { memory, valid } = workerData as {
  readonly memory: SharedArrayBuffer;
  readonly valid: Moment;
};
const board = new LeaseBoard({ monotonicMs: () => 0, wallMs: () => 0 }, memory);
const durationMs = 100;
const current: GrantedLease = { sentAt: valid, durationMs, commitIndex: logIndex(1) };
const over: readonly GrantedLease[] = [
  { ...current, sentAt: { ...valid, monotonicMs: 0 }, commitIndex: logIndex(2) },
  { ...current, sentAt: { ...valid, wallMs: 0 }, commitIndex: logIndex(2) },
];
for (;;) {
  for (const lease of over) {
    board.publish(current);
    board.publish(lease);
  }
}
