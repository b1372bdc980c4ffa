import type { DirectoryFault } from '@kvstore/contract';
import { atLeader, atVictims } from '../../faults/symptoms.ts';
import { LAYOUTS } from '../../support/cluster.ts';
import type { Line, Subject } from '../line.ts';
import { alert, check, logLine, problem } from '../signals.ts';

const clusters = Object.values(LAYOUTS);

const stalled = {
  kind: 'hangs',
  example: 'its file system is frozen',
  clusters,
  signals: [
    problem('disk-stalled', 'has a stalled disk'),
    check('members'),
    logLine(atVictims, { red: 'the disk of … is stalled', green: 'the disk of … works again' }),
    alert('DiskStalled'),
  ],
  withinSeconds: 10,
} satisfies Partial<Line>;

function lostDirectory(code: DirectoryFault, status: string, log: string) {
  return {
    dependency: 'the data directory',
    clusters,
    signals: [
      problem(code, status),
      check('members'),
      logLine(atVictims, { red: `the data directory … ${log}`, green: 'directory … is back' }),
      alert('DataDirectoryLost'),
    ],
    withinSeconds: 5,
  } satisfies Partial<Line>;
}

export const disks: Subject = {
  title: 'Disks',
  remarks:
    'The [probe of a disk](health.md#what-healthy-means) reads no clock, and runs in an idle cluster too.',
  lines: [
    {
      ...stalled,
      dependency: 'the disk of a follower',
      fault: 'frozen-follower-disk',
      signals: [
        ...stalled.signals,
        logLine(atLeader, { red: 'answers, but makes no progress', green: 'makes progress again' }),
        alert('MemberStuck'),
      ],
    },
    { ...stalled, dependency: 'the disk of the leader', fault: 'frozen-leader-disk' },
    { ...stalled, dependency: 'the disk of a storage', fault: 'frozen-storage-disk' },
    {
      ...lostDirectory('directory-missing', 'has lost its data directory', 'is missing'),
      kind: 'missing',
      example: 'it is moved away',
      fault: 'missing-data-directory',
    },
    {
      ...lostDirectory('directory-replaced', 'has had its data directory replaced', 'was replaced'),
      kind: 'replaced',
      example: 'a copy takes its place',
      fault: 'swapped-data-directory',
    },
  ],
};
