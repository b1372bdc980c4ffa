/** The frames that a test sends when it stands in for another process of the group `test/g0`. */
import {
  type Beacon,
  type CommitAnnouncement,
  FrameCodec,
  type SenderRole,
  Subjects,
} from '@kvstore/contract';
import { chain, logIndex } from '@kvstore/std';

export const testIdentity = { cluster: 'test', group: 'g0', secret: new Uint8Array(32).fill(7) };
export const testSubjects = new Subjects(testIdentity.cluster, testIdentity.group);

export function framesOf(role: SenderRole, name: string): FrameCodec {
  return new FrameCodec({ ...testIdentity, sender: { role, name, incarnation: 1 } });
}

/** By default, the log is empty. */
export function announcementWith(fields: Partial<CommitAnnouncement>): CommitAnnouncement {
  return {
    clusterTag: 1,
    commitIndex: logIndex(0),
    chain: chain(0),
    cutPoint: logIndex(0),
    flushTo: logIndex(0),
    archiveFrom: logIndex(0),
    epoch: 0,
    restMs: 0,
    members: [],
    ...fields,
  };
}

/** By default, the storage is healthy and has applied nothing. */
export function beaconWith(fields: Partial<Beacon>): Beacon {
  return {
    clusterTag: 1,
    applied: logIndex(0),
    durable: logIndex(0),
    chain: chain(0),
    nextDue: undefined,
    healthy: true,
    wallMs: 0,
    needs: undefined,
    ...fields,
  };
}
