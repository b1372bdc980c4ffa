import { ONE_NODE, THREE_NODES } from '../../faults/flags.ts';
import { atLeader } from '../../faults/symptoms.ts';
import { LAYOUTS } from '../../support/cluster.ts';
import type { Line, Subject } from '../line.ts';
import { alert, check, logLine, problem } from '../signals.ts';

/** A killed process stays down until the repair. */
const NODES = [...THREE_NODES, '--no-restart'];
const SERVICES = [...LAYOUTS.services, '--no-restart'];

const follower = {
  dependency: 'a follower',
  clusters: [NODES],
  signals: [check('members', atLeader), alert('MemberSilent')],
  withinSeconds: 15,
  mayBeUnready: 'victims',
} satisfies Partial<Line>;

const storage = { ...follower, dependency: 'a storage', clusters: [SERVICES] };

const nats = {
  dependency: 'the only nats-server',
  clusters: [SERVICES],
  signals: [check('cluster'), alert('NoLeader')],
  withinSeconds: 15,
  mayBeUnready: 'all',
} satisfies Partial<Line>;

function oneOfSeveralNats(fault: string) {
  const text = `the nats-server at … ${fault}`;
  return {
    dependency: 'one of several nats-servers',
    clusters: [SERVICES, [...ONE_NODE, '--no-restart']].map((flags) => [...flags, '--nats', '3']),
    signals: [
      problem('nats-servers', text),
      check('nats-servers'),
      logLine(atLeader, { red: text, green: 'the nats-server at … works again' }),
      alert('NatsServerFails'),
    ],
    withinSeconds: 25,
  } satisfies Partial<Line>;
}

const paused = { kind: 'hangs', example: 'its process is paused' } as const;
const killed = { kind: 'missing', example: 'its process is killed' } as const;

export const members: Subject = {
  title: 'Members',
  remarks:
    'A storage that comes back with an empty disk rebuilds itself: see [the symptoms of faults](faults.md).',
  lines: [
    { ...follower, ...paused, fault: 'stop-follower' },
    { ...follower, ...killed, fault: 'kill-follower' },
    {
      ...follower,
      kind: 'replaced',
      example: 'it starts with the secret of another cluster',
      fault: 'other-cluster-secret',
    },
    {
      dependency: 'a follower',
      kind: 'clock',
      example: 'it is three hours ahead',
      fault: 'skewed-clock',
      clusters: [THREE_NODES],
      signals: [alert('ClockSkew')],
      withinSeconds: 15,
    },
    { ...storage, ...paused, fault: 'stop-storage' },
    { ...storage, ...killed, fault: 'kill-storage' },
    {
      ...storage,
      kind: 'replaced',
      example: 'it starts with the data of another store',
      fault: 'storage-of-another-store',
    },
    { ...nats, ...paused, fault: 'stop-nats' },
    { ...nats, ...killed, fault: 'kill-nats' },
    { ...oneOfSeveralNats('cannot be used'), ...paused, fault: 'stop-nats-of-3' },
    { ...oneOfSeveralNats('cannot be used'), ...killed, fault: 'kill-nats-of-3' },
    {
      ...oneOfSeveralNats('does not route messages'),
      kind: 'replaced',
      example: 'a server without routes has its port',
      fault: 'unrouted-nats-of-3',
    },
    {
      dependency: 'the majority',
      kind: 'missing',
      example: 'two of three nodes without NATS are killed',
      fault: 'lost-majority',
      clusters: [NODES],
      signals: [check('cluster', undefined, 'cannot reach a majority'), alert('NoLeader')],
      withinSeconds: 15,
      mayBeUnready: 'all',
    },
  ],
};
