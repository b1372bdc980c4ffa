/** Members whose directories do not say whether a backup service holds the log, as after an upgrade from 0.2.0. */
import { logIndex } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { ENTRY_BYTES, Group, nodes } from '../sequencer-group.test-support.ts';
import type { SequencerConfig } from '../sequencer-options.ts';
import { steadyTime } from '../sequencer.test-support.ts';

const MINUTE = 60_000;
/** Measured in steady time, so that a busy machine does not shorten the wait. */
const MANY_CUT_PERIODS_MS = 200;

let group: Group;
let saved: boolean | undefined;
let skippedMs: number;

/** Without a hold, the first 20 entries would be removed. */
async function started(config: Partial<SequencerConfig> = {}): Promise<void> {
  saved = undefined;
  skippedMs = 0;
  const clock = {
    monotonicMs: () => steadyTime.monotonicMs() + skippedMs,
    wallMs: () => steadyTime.wallMs() + skippedMs,
  };
  const save = (isHeld: boolean): Promise<void> => {
    saved = isHeld;
    return Promise.resolve();
  };
  group = new Group(config, { clock, backupHold: { wasHeld: undefined, save } });
  await group.startAll();
  await group.commitTo(20);
  for (const node of nodes) group.tell(node, 20);
  await group.commitTo(30);
}

async function expectWholeLog(): Promise<void> {
  await steadyTime.pass(MANY_CUT_PERIODS_MS);
  expect(group.firstIndexes()).toEqual([1, 1, 1]);
  // Nothing is saved, so that a restart does not end the wait.
  expect(saved).toBeUndefined();
}

afterEach(() => group.stopAll());

test('the log stays until a service reports, and its hold is then stored', async () => {
  await started();
  await expectWholeLog();
  for (const node of nodes) await group.hold(node, 6);
  await group.expectFirstIndex(6);
  expect(saved).toBe(true);
});

test('a reseal removes nothing, however long it waits, until the hold is released', async () => {
  await started();
  for (const node of nodes) group.of(node).sequencer.cutWithoutReserve(logIndex(15));
  skippedMs = 600 * MINUTE;
  await expectWholeLog();
  for (const { sequencer } of nodes.map((node) => group.of(node))) {
    expect(sequencer.awaitsBackup(logIndex(15))).toBe(true);
    sequencer.releaseBackupHold();
  }
  await group.expectFirstIndex(21);
  expect(saved).toBe(false);
});

test.each([{ logLagBytesMax: 10 * ENTRY_BYTES }, { logBytesMax: 38 * ENTRY_BYTES }])(
  'the log stays within %j, which ends the wait, and no gap is reported',
  async (limit) => {
    await started(limit);
    await group.expectFirstIndex(21);
    await eventually('the members store that there is no hold', () => saved === false);
    expect(group.notices.filter(({ kind }) => kind === 'overtaken')).toEqual([]);
  },
);
