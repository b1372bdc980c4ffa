/** What a storage reports about the copy of a mirror. */
import type { OwnWork } from '@kvstore/contract';
import type { Replica } from '@kvstore/replica';
import type { StorageFeature } from '../storage-feature.ts';
import { MirrorTable } from './apply/mirror/mirror-table.ts';

export const mirrorReports: StorageFeature = { work: copyWork };

function copyWork(replica: Replica): readonly OwnWork[] {
  const { role } = replica.table(MirrorTable).state;
  if (role !== 'standby' && role !== 'edge') return [];
  const cancel =
    role === 'standby'
      ? 'To give up the copy, and make this a store of its own, run `kvstore mirror promote --force --incomplete`.'
      : 'To copy less, start the edge with a new data directory and a narrower prefix.';
  return [
    { name: `the copy of this ${role}`, remedy: `Its keys cannot be deleted here. ${cancel}` },
  ];
}
