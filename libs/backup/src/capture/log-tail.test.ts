import type { LogEntry, CommitAnnouncement } from '@kvstore/contract';
import type { ConsensusPulls } from '@kvstore/replica';
import { LOG_START, type LogIndex, nextChain, term } from '@kvstore/std';
import { realTimers } from '@kvstore/testing';
import { LogTail } from './log-tail.ts';

const LAST_ARCHIVED = 5;

test('an archive that misses now and then causes no gap, but an entry that it lacks does', async () => {
  let reads = 0;
  const read = async (_epoch: number, index: LogIndex): Promise<LogEntry[]> => {
    if (++reads % 2 === 1 || index > LAST_ARCHIVED) return [];
    const body = Uint8Array.of(index);
    const chain = nextChain(tail.position.chain, index, term(1), 1, body);
    return [{ index, term: term(1), kind: 1, body, chain }];
  };
  const truncated = { nodes: ['node-1'], pull: async () => ({ entries: [], firstIndex: 100 }) };
  const tail: LogTail = new LogTail(LOG_START, {
    pulls: truncated as unknown as ConsensusPulls,
    archive: { read },
    latestAnnouncement: () => ({ epoch: 1, commitIndex: 100 }) as CommitAnnouncement,
    timers: { ...realTimers, after: (_ms, callback) => realTimers.after(0, callback) },
  });
  await expect(Array.fromAsync(tail.read())).rejects.toMatchObject({
    name: 'LogGapError',
    from: LAST_ARCHIVED + 1,
  });
});
