import {
  type Bus,
  encodeSnapshotReply,
  FrameCodec,
  FrameKind,
  type CommitAnnouncement,
  SenderRole,
  SnapshotRefusal,
  Subjects,
} from '@kvstore/contract';
import type { ConsensusPulls, StoragePeers } from '@kvstore/replica';
import { nodeId, term } from '@kvstore/std';
import { SteadyTime } from '@kvstore/testing';
import type { Repository } from '../repository/repository.ts';
import { BackupMaker } from './backup-maker.ts';

const NODE = nodeId('node-1');

function framesOf(role: SenderRole, name: string): FrameCodec {
  const sender = { role, name, incarnation: 1 };
  return new FrameCodec({ cluster: 'test', group: 'g0', secret: new Uint8Array(32), sender });
}

/** Sets up a backup whose only storage returns these refusals in turn, and then repeats the last one. */
async function refusedBy(...reasons: readonly SnapshotRefusal[]) {
  const storage = framesOf(SenderRole.storage, NODE);
  let asked = 0;
  const wanted: number[] = [];
  const request: Bus['request'] = async () => {
    const reason = reasons[Math.min(asked++, reasons.length - 1)] as SnapshotRefusal;
    const reply = encodeSnapshotReply({ kind: 'refused', reason });
    return storage.seal(FrameKind.snapshotReply, term(0), reply);
  };
  const time = new SteadyTime();
  const maker = new BackupMaker({
    bus: { request } as Bus,
    frames: framesOf(SenderRole.backup, 'backup-1'),
    subjects: new Subjects('test', 'g0'),
    storages: {
      snapshotSources: (index: number) => wanted.push(index) && [NODE],
    } as unknown as StoragePeers,
    // No transfer is opened, so this is not used.
    pulls: {} as ConsensusPulls,
    latestAnnouncement: () => ({ commitIndex: 4 }) as CommitAnnouncement,
    fetchCommitIndex: async () => 5,
    clock: time,
    timers: time,
    cluster: { id: 'id', name: 'test' },
    clusterTag: 1,
    version: 'test',
  });
  const error = await maker.make({} as Repository).catch((thrown: unknown) => thrown);
  return { asked, wanted, error };
}

test('a backup waits for what was committed since the last announcement', async () => {
  expect(await refusedBy(SnapshotRefusal.unavailable)).toMatchObject({ wanted: [5] });
});

test('a storage whose flush takes long is asked again', async () => {
  const { behind, unavailable } = SnapshotRefusal;
  expect(await refusedBy(behind, behind, unavailable)).toMatchObject({
    asked: 3,
    error: { code: 'NO_SOURCE', message: 'no storage could provide a snapshot (node-1: lost)' },
  });
});

test('a storage whose flush never finishes is not retried forever', async () => {
  expect(await refusedBy(SnapshotRefusal.behind)).toMatchObject({
    asked: 6,
    error: { code: 'NO_SOURCE', message: 'no storage could provide a snapshot (node-1: behind)' },
  });
});
