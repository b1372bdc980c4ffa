/** Three machines that were set up with `kvstore start --join`, and killed. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { type Command, Machine } from '../../cluster/founding/machine.ts';

const SETTLE_MS = 120_000;

export interface JoinedNodes {
  readonly timeMs: number;
  readonly linkPorts: readonly number[];
}

export function commandOf(machine: Machine, first: Machine, env = {}): Command {
  return {
    app: 'standalone',
    env: { ...env, ...(machine !== first && { KVSTORE_JOIN: first.url }) },
  };
}

/** `build` is the folder of a package. */
export async function recordJoinedNodes(build: string, folder: string): Promise<JoinedNodes> {
  const machines = await Machine.three(folder);
  const [first] = machines;
  try {
    // One at a time: a node gives up joining if the first one takes long to start.
    for (const machine of machines) {
      machine.start({ ...commandOf(machine, first), build });
      await eventually(
        () => `machine ${machine.number} votes: ${machine.output}`,
        async () => (await machine.voters()).length === machine.number,
        SETTLE_MS,
      );
    }
    await eventually('a key is written', async () => {
      const { status } = await first.ask('PUT', 'keys/kept', { by: 'the release' });
      return status === 200 || status === 201;
    });
  } finally {
    await Promise.all(machines.map((machine) => machine.kill()));
  }
  return { timeMs: Date.now(), linkPorts: machines.map(({ linkPort }) => linkPort) };
}

/** The recorded ports may be taken, so the nodes are told the ports of these machines. */
export function movePorts({ linkPorts }: JoinedNodes, machines: readonly Machine[]): void {
  for (const file of globSync(machines.map(({ dataDir }) => join(dataDir, '**/peers.json')))) {
    const moved = readFileSync(file, 'utf8').replaceAll(
      /(?<=:)\d+(?=")/g,
      (port) => `${machines[linkPorts.indexOf(Number(port))]?.linkPort ?? port}`,
    );
    writeFileSync(file, moved);
  }
}
