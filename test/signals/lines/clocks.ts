import { ONE_NODE } from '../../faults/flags.ts';
import { LAYOUTS } from '../../support/cluster.ts';
import type { Subject } from '../line.ts';
import { alert, problem } from '../signals.ts';

const reported = (text: string) => [
  problem('wrong-clock', text),
  alert('ClockSkew'),
  alert('ClockWrong'),
];

export const clocks: Subject = {
  title: 'Clocks',
  remarks:
    'A clock counts as wrong when it is more than a minute off. [Clocks](clocks.md) lists what depends on them.',
  lines: [
    {
      dependency: 'the leader',
      kind: 'clock',
      example: '30 days ahead',
      fault: 'leader-clock-ahead',
      clusters: Object.values(LAYOUTS),
      signals: reported('node-… is 30 days ahead'),
      withinSeconds: 5,
    },
    {
      dependency: 'a follower',
      kind: 'clock',
      example: '30 days behind',
      fault: 'follower-clock-behind',
      clusters: Object.values(LAYOUTS),
      signals: reported('node-… is 30 days behind'),
      withinSeconds: 5,
    },
    {
      dependency: 'a gateway',
      kind: 'clock',
      example: '30 days behind',
      fault: 'gateway-clock-behind',
      clusters: [LAYOUTS.services],
      signals: reported('gateway-… is 30 days behind'),
      withinSeconds: 15,
    },
    {
      dependency: 'the backup service',
      kind: 'clock',
      example: '30 days ahead',
      fault: 'backup-clock-ahead',
      clusters: [LAYOUTS.services],
      signals: reported('backup-1 is 30 days ahead'),
      withinSeconds: 15,
    },
    {
      dependency: 'a storage process',
      kind: 'clock',
      example: '30 days behind',
      fault: 'storage-clock-behind',
      clusters: [LAYOUTS.services],
      signals: [alert('ClockWrong')],
      withinSeconds: 5,
    },
    {
      dependency: 'a single node',
      kind: 'clock',
      example: '30 days ahead',
      fault: 'only-clock-ahead',
      clusters: [ONE_NODE],
      signals: [alert('ClockWrong'), alert('BackupTooOld')],
      withinSeconds: 20,
    },
  ],
};
