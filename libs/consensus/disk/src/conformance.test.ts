import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  diskConformance,
  hardStateConformance,
  logStoreConformance,
  ManualTimers,
  MemoryDisk,
  MemoryKeyring,
  stoppedClock,
} from '@kvstore/testing';
import { openHardState } from './hard-state-file.ts';
import { NodeDisk } from './node-disk.ts';
import { openSegmentedLog } from './open-segmented-log.ts';

async function temporaryDisk(): Promise<{ disk: NodeDisk; dispose: () => Promise<void> }> {
  const root = await mkdtemp(join(tmpdir(), 'kvstore-disk-'));
  return { disk: new NodeDisk(root), dispose: () => rm(root, { recursive: true }) };
}

const timers = new ManualTimers();
const label = 'cluster/g0';

diskConformance('NodeDisk', temporaryDisk);

const logOptions = { directory: 'log', label, clock: stoppedClock, timers, segmentBytes: 32768 };

logStoreConformance('SegmentedLog on NodeDisk', async () => {
  const { disk, dispose } = await temporaryDisk();
  return { open: () => openSegmentedLog({ ...logOptions, disk }), dispose };
});
logStoreConformance('SegmentedLog of larger segments on MemoryDisk', async () => {
  const options = { ...logOptions, disk: new MemoryDisk(), segmentBytes: 65536 };
  return { open: () => openSegmentedLog(options) };
});
logStoreConformance('SegmentedLog with encryption on MemoryDisk', async () => {
  const options = { ...logOptions, disk: new MemoryDisk() };
  return {
    open: async () => {
      const log = await openSegmentedLog({ ...options, keyring: new MemoryKeyring() });
      await log.encrypt();
      return log;
    },
  };
});
hardStateConformance('HardStateFile on NodeDisk', async () => {
  const { disk, dispose } = await temporaryDisk();
  return { open: () => openHardState({ disk, directory: 'state', label, timers }), dispose };
});
