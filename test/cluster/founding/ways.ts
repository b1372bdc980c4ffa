/** The ways to start three nodes. Each machine keeps its command, whatever happens to its disk. */
import type { Command, Machine } from './machine.ts';

export interface Way {
  readonly command: (machine: Machine, all: readonly Machine[]) => Command;
  /** If false, the first machine founds a store by itself. */
  readonly waitsForInit: boolean;
}

const WAITS = { KVSTORE_WAIT_FOR_INIT: 'true' };
const REPLACES = { KVSTORE_REPLACE_MEMBER: 'auto' };

function nodeCommand(machine: Machine, all: readonly Machine[], more: Command['env']): Command {
  const peers = all.map(({ number, linkPort }) => `node-${number}=127.0.0.1:${linkPort}`);
  const env = {
    KVSTORE_NODE_ID: `node-${machine.number}`,
    KVSTORE_PEERS: peers.join(','),
    KVSTORE_CLUSTER_SECRET: 'the-secret-of-the-founding-model-0123456789',
  };
  return { app: 'node', env: { ...env, ...more } };
}

export function joinCommand(through: readonly Machine[], more: Command['env'] = {}): Command {
  const join = through.map(({ url }) => url).join(',');
  return { app: 'standalone', env: { KVSTORE_JOIN: join, ...REPLACES, ...more } };
}

export const WAYS = {
  'start with init': {
    waitsForInit: true,
    command: (_machine, all) => joinCommand(all, WAITS),
  },
  'start and join': {
    waitsForInit: false,
    command: (machine, all) =>
      machine.number === 1 ? { app: 'standalone', env: {} } : joinCommand(all.slice(0, 1)),
  },
  'node with init': {
    waitsForInit: true,
    command: (machine, all) => nodeCommand(machine, all, WAITS),
  },
  'node with one founder': {
    waitsForInit: false,
    command: (machine, all) => nodeCommand(machine, all, { KVSTORE_INITIAL_CLUSTER: 'node-1' }),
  },
} as const satisfies Record<string, Way>;

export type WayName = keyof typeof WAYS;
