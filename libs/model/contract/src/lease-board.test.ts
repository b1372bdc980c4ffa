import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { logIndex } from '@kvstore/std';
import { HandClock } from '@kvstore/testing';
import { type GrantedLease, LeaseBoard } from './lease-board.ts';

describe('a lease board', () => {
  let clocks: HandClock;
  let written: LeaseBoard;
  /** The same board as another thread sees it. */
  let read: LeaseBoard;

  beforeEach(() => {
    clocks = new HandClock(5_000, 1_700_000_000_000);
    written = new LeaseBoard(clocks);
    read = new LeaseBoard(clocks, written.memory);
  });

  function give(more: Partial<GrantedLease> = {}): void {
    written.publish({
      sentAt: written.now(),
      durationMs: 178.2,
      commitIndex: logIndex(7),
      ...more,
    });
  }

  test('has no lease before one is given, nor after it is withdrawn', () => {
    expect(read.readLeasedIndex()).toBeUndefined();
    give();
    expect(read.readLeasedIndex()).toBe(7);
    written.withdraw();
    expect(read.readLeasedIndex()).toBeUndefined();
  });

  test('shows the newest commit index', () => {
    give();
    give({ commitIndex: logIndex(2 ** 40) });
    expect(read.readLeasedIndex()).toBe(2 ** 40);
  });

  test('shows a lease until it expires, counted from when the heartbeats were sent', () => {
    const sentAt = written.now();
    clocks.pass(100);
    give({ sentAt });
    clocks.pass(78);
    expect(read.readLeasedIndex()).toBe(7);
    clocks.pass(1);
    expect(read.readLeasedIndex()).toBeUndefined();
  });

  test('refuses a lease when the machine was suspended, though the monotonic clock stood still', () => {
    const sentAt = written.now();
    clocks.wall += 60_000;
    // Replies to heartbeats sent before the suspension arrive after it.
    give({ sentAt });
    expect(read.readLeasedIndex()).toBeUndefined();
    give();
    expect(read.readLeasedIndex()).toBe(7);
    clocks.wall += 179;
    expect(read.readLeasedIndex()).toBeUndefined();
  });

  test('refuses a lease when the wall clock was set back', () => {
    give();
    clocks.wall -= 1;
    expect(read.readLeasedIndex()).toBeUndefined();
  });

  test('shows nothing of a lease that is being written, also when its writer has ended meanwhile', () => {
    give();
    const words = new BigInt64Array(written.memory);
    Atomics.add(words, 0, 1n);
    expect(read.readLeasedIndex()).toBeUndefined();
    give({ commitIndex: logIndex(8) });
    expect(read.readLeasedIndex()).toBe(8);
  });
});

test('a thread reads one lease atomically while another thread writes', async () => {
  const clocks = new HandClock(5_000, 1_700_000_000_000);
  const board = new LeaseBoard(clocks);
  const writer = new Worker(join(import.meta.dirname, 'lease-writer.test-support.ts'), {
    workerData: { memory: board.memory, valid: board.now() },
    execArgv: ['--conditions=kvstore-source', '--disable-warning=ExperimentalWarning'],
  });
  const failed = new Promise<never>((_resolve, reject) => void writer.on('error', reject));
  try {
    const seen = new Map<number, number>();
    while ((seen.get(1) ?? 0) < 20_000) {
      for (let times = 0; times < 1_000; times++) {
        const index = board.readLeasedIndex();
        if (index !== undefined) seen.set(index, (seen.get(index) ?? 0) + 1);
      }
      await Promise.race([failed, new Promise(setImmediate)]);
    }
    // The leases with index 2 have expired on one of the two clocks.
    expect([...seen.keys()]).toEqual([1]);
  } finally {
    await writer.terminate();
  }
});
