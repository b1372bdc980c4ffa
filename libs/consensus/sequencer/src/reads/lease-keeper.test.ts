import { LeaseBoard } from '@kvstore/contract';
import type { HeldLease } from '@kvstore/raft';
import { logIndex } from '@kvstore/std';
import { LeaseKeeper } from './lease-keeper.ts';

describe('the lease of a leader', () => {
  let nowMs: number;
  let sleptMs: number;
  let raft: { lease: HeldLease | undefined };
  let board: LeaseBoard;
  let keeper: LeaseKeeper;

  beforeEach(() => {
    nowMs = 1_000;
    sleptMs = 0;
    raft = { lease: undefined };
    board = new LeaseBoard({ monotonicMs: () => nowMs + 7, wallMs: () => nowMs + sleptMs });
    keeper = new LeaseKeeper(board, raft, 3);
  });

  /** The core ticks at this time of its own clock, and a majority answers after `ms`. */
  function answeredAfter(ms: number, index = 1): void {
    const sentAtMs = nowMs;
    keeper.recordTick(sentAtMs);
    nowMs += ms;
    raft.lease = { sentAtMs, durationMs: 180, index: logIndex(index) };
    keeper.publish();
  }

  test('is on the board for as long as the core says, from when the heartbeats were sent', () => {
    answeredAfter(50);
    expect(board.readLeasedIndex()).toBe(1);
    nowMs += 129;
    expect(board.readLeasedIndex()).toBe(1);
    nowMs += 1;
    expect(board.readLeasedIndex()).toBeUndefined();
  });

  test('has expired when the machine was suspended between the heartbeats and their answers', () => {
    keeper.recordTick(nowMs);
    sleptMs = 5_000;
    raft.lease = { sentAtMs: nowMs, durationMs: 180, index: logIndex(1) };
    keeper.publish();
    expect(board.readLeasedIndex()).toBeUndefined();
    nowMs += 100;
    answeredAfter(1);
    expect(board.readLeasedIndex()).toBe(1);
  });

  test('grows with the commit index, and is longer with each answered tick', () => {
    answeredAfter(1, 1);
    raft.lease = { ...(raft.lease as HeldLease), index: logIndex(9) };
    keeper.publish();
    expect(board.readLeasedIndex()).toBe(9);
    nowMs += 99;
    answeredAfter(1, 9);
    nowMs += 150;
    expect(board.readLeasedIndex()).toBe(9);
  });

  test('leaves the board as soon as the core has given it up', () => {
    answeredAfter(1);
    raft.lease = undefined;
    keeper.publish();
    expect(board.readLeasedIndex()).toBeUndefined();
  });

  test('is not inherited by the next consensus in the same process', () => {
    answeredAfter(1);
    expect(board.readLeasedIndex()).toBe(1);
    keeper = new LeaseKeeper(board, { lease: undefined }, 3);
    expect(board.readLeasedIndex()).toBeUndefined();
  });

  test('from an old tick has expired', () => {
    answeredAfter(1, 1);
    for (let tick = 0; tick < 4; tick++) keeper.recordTick((nowMs += 1));
    raft.lease = { ...(raft.lease as HeldLease), index: logIndex(2) };
    keeper.publish();
    expect(board.readLeasedIndex()).toBeUndefined();
  });
});
