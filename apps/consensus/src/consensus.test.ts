import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { NodeContext } from '@kvstore/process';
import { LOG_START, logIndex, nodeId } from '@kvstore/std';
import { makeEntries, ManualTimers, MemoryDisk } from '@kvstore/testing';
import { Consensus } from './consensus.ts';

const [n1, n2] = [nodeId('node-1'), nodeId('node-2')];
const HARD_STATE = 'consensus/g0/hard-state';

function open(
  disk: MemoryDisk,
  context: Partial<Pick<NodeContext, 'nodes' | 'cluster' | 'established' | 'hasNats'>> = {},
): Promise<Consensus> {
  const fixed = { disk, dataPath: '/absent', group: 'g0', node: n1, timers: new ManualTimers() };
  const whole = {
    ...fixed,
    cluster: 'dev',
    nodes: [n1, n2],
    incarnation: 1,
    established: true,
    ...context,
  };
  const log = { event: () => undefined } as unknown as KvLogger;
  return Consensus.open(whole as unknown as NodeContext, {}, log);
}

/** The disk of a member that has run before. */
async function written(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await open(disk, { established: false });
  return disk.killImage();
}

function damaged(disk: MemoryDisk): MemoryDisk {
  disk.damage(
    HARD_STATE,
    disk.peek(HARD_STATE).map((byte) => byte ^ 1),
  );
  return disk;
}

test('a member that has forgotten its votes is to be replaced, never restored', async () => {
  const disk = damaged(await written());
  await expect(open(disk)).rejects.toMatchObject({
    code: 'DATA_DIR_DAMAGED',
    message: expect.stringContaining(HARD_STATE),
    remedy: expect.stringMatching(/^(?!.*restore).*a name that was never used/i),
  });
});

test('a damaged single member is advised to restore from a copy', async () => {
  const disk = damaged(await written());
  await expect(open(disk, { nodes: [n1] })).rejects.toMatchObject({
    code: 'DATA_DIR_DAMAGED',
    remedy: expect.stringContaining('from a copy'),
  });
});

test('files of another cluster are not reported as damage to repair', async () => {
  await expect(open(await written(), { cluster: 'other' })).rejects.toMatchObject({
    message: expect.stringContaining('another cluster'),
    remedy: expect.stringContaining('its own data directory'),
  });
});

test('without a stored hold, only a log that other processes could read may be held', async () => {
  const disk = await written();
  const { log, backupHold } = (await open(disk)).stores;
  expect(backupHold.wasHeld).toBe(false);
  await log.append(makeEntries(LOG_START, 1, [Uint8Array.of(1)]), logIndex(0));
  const wasHeld = async (context: Parameters<typeof open>[1]) =>
    (await open(disk.killImage(), context)).stores.backupHold.wasHeld;
  expect(await wasHeld({ nodes: [n1, n2] })).toBeUndefined();
  expect(await wasHeld({ nodes: [n1], hasNats: true })).toBeUndefined();
  expect(await wasHeld({ nodes: [n1] })).toBe(false);
});
