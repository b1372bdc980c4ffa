/** Where missing entries are looked for, and when the log is believed to have been cut above them. */
import type { LogEntry } from '@kvstore/contract';
import { logIndex, type LogIndex, nodeId } from '@kvstore/std';
import { makeBody, makeEntries, rethrow, VirtualTime } from '@kvstore/testing';
import { CatchUp, type CatchUpOptions, FED_MS } from './catch-up.ts';

const [n1, n2] = [nodeId('node-1'), nodeId('node-2')];
const BEGINS_AT = logIndex(8);
const log = makeEntries(
  undefined,
  1,
  Array.from({ length: 10 }, (_, i) => makeBody(10, i)),
);

let time: VirtualTime;
let applied: LogIndex;
let overtakenAt: LogIndex[];

beforeEach(() => {
  time = new VirtualTime();
  applied = logIndex(0);
  overtakenAt = [];
});

/** The consensus of every node has cut its log; the archive has all of it. */
function start(options: Partial<CatchUpOptions> = {}): CatchUp {
  return new CatchUp({
    pulls: {
      nodes: [n1, n2],
      pull: async (_, from) => ({
        clusterTag: 1,
        commitIndex: logIndex(log.length),
        firstIndex: BEGINS_AT,
        entries: from < BEGINS_AT ? [] : log.slice(from - 1),
      }),
    },
    archive: { read: async (_, from) => log.slice(from - 1) },
    clock: time,
    timers: time,
    applied: () => applied,
    isPaused: () => false,
    applyEntries: async (entries: readonly LogEntry[]) => {
      applied = entries.at(-1)?.index ?? applied;
    },
    onOvertaken: async (firstIndex) => void overtakenAt.push(firstIndex),
    onFatal: rethrow,
    ...options,
  });
}

async function pass(ms: number): Promise<void> {
  for (const end = time.nowMs + ms; time.nowMs < end;) {
    time.goTo(time.nowMs + 5);
    await new Promise(setImmediate);
  }
}

test('before the first announcement a log that was cut may be in the archive', async () => {
  const catchUp = start();
  catchUp.ensureAppliedUpTo(logIndex(10));
  await pass(1_000);
  expect({ applied, overtakenAt }).toEqual({ applied: 0, overtakenAt: [] });
  catchUp.recordArchiveEpoch(1);
  await pass(100);
  expect({ applied, overtakenAt }).toEqual({ applied: 10, overtakenAt: [] });
});

test.each([
  ['nobody archives the log', {}, 0],
  ['this storage knows no archive', { archive: undefined }, undefined],
  ['the archive does not reach back', { archive: { read: async () => [] } }, 1],
])('where %s, it is overtaken by the cut', async (_, options, epoch) => {
  const catchUp = start(options);
  if (epoch !== undefined) catchUp.recordArchiveEpoch(epoch);
  catchUp.ensureAppliedUpTo(logIndex(10));
  await pass(100);
  expect(overtakenAt[0]).toBe(BEGINS_AT);
  expect(applied).toBe(0);
});

test('a storage that its own consensus feeds asks other nodes only when that has paused', async () => {
  const asked = new Set<string>();
  const pull: CatchUpOptions['pulls']['pull'] = async (node) => {
    asked.add(node);
    const entries = node === n1 ? [] : log;
    return {
      clusterTag: 1,
      commitIndex: logIndex(entries.length),
      firstIndex: logIndex(1),
      entries,
    };
  };
  const catchUp = start({ pulls: { nodes: [n1, n2], pull } });
  catchUp.recordFed();
  catchUp.ensureAppliedUpTo(logIndex(10));
  await pass(FED_MS - 5);
  expect([...asked]).toEqual([n1]);
  await pass(100);
  expect(applied).toBe(10);
});
