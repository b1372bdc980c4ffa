/**
 * The network between the nodes of a cluster under test: relays that can block everything a node
 * sends, while it still receives from the others. Lost bytes are not gone for good: as after a
 * partition, they arrive late, unless their connection has ended.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { needsLinux } from '@kvstore/testing';
import { planPorts } from '../../../apps/supervisor/src/cluster/port-plan.ts';
import type { RelayAnswer, RelayOrder, RelayPlan } from './relay-main.ts';

const NODES = ['node-1', 'node-2', 'node-3'];
const LOOPBACK = '127.0.0.1';
/** The relay of a link has the port of its node: `link_address` names a host only. Linux has all of 127.0.0.0/8. */
const LINK_HOST = '127.0.0.2';

export class Network {
  /** Arguments for `npm run cluster`. */
  readonly args: readonly string[];
  /** The environment variables that route each node through the relays, by node name. */
  readonly variables: ReadonlyMap<string, Readonly<Record<string, string>>>;
  readonly #relays: ChildProcess;

  private constructor(relays: ChildProcess, plan: RelayPlan, natsPorts: RelayAnswer) {
    this.#relays = relays;
    this.args = ['--nats-port', String(plan.natsPort)];
    this.variables = new Map(
      plan.nodes.map(({ name, linkPort }) => [
        name,
        {
          KVSTORE_NATS_URL: `nats://${LOOPBACK}:${natsPorts[name]}`,
          KVSTORE_LINK_ADDRESS: plan.linkHost,
          KVSTORE_LINK_PORT: String(linkPort),
        },
      ]),
    );
  }

  /** Call this before starting the cluster, which must have three nodes. */
  static async start(): Promise<Network> {
    needsLinux();
    const bases = { httpPort: 0, grpcPort: 0, metricsPort: 0, natsPort: 0, host: LOOPBACK };
    const free = await planPorts({ ...bases, gateways: [], nodes: NODES.length, nats: 1 });
    const plan: RelayPlan = {
      natsPort: free.nats[0]?.client as number,
      nodes: NODES.map((name, i) => ({ name, linkPort: free.consensus[i]?.metrics as number })),
      linkHost: LINK_HOST,
    };
    const main = join(import.meta.dirname, 'relay-main.ts');
    const execArgv = ['--conditions=kvstore-source', '--disable-warning=ExperimentalWarning'];
    const relays = fork(main, [JSON.stringify(plan)], { execArgv });
    return new Network(relays, plan, await answerOf(relays));
  }

  /** Resolves when the relays have applied the order. */
  async set(order: RelayOrder): Promise<void> {
    const answer = answerOf(this.#relays);
    this.#relays.send(order);
    await answer;
  }

  async stop(): Promise<void> {
    if (this.#relays.exitCode !== null) return;
    const ended = once(this.#relays, 'exit');
    this.#relays.disconnect();
    await ended;
  }
}

async function answerOf(relays: ChildProcess): Promise<RelayAnswer> {
  const waiting = new AbortController();
  const { signal } = waiting;
  const ended = once(relays, 'exit', { signal }).then(() => {
    throw new Error('the relays between the nodes have ended');
  });
  try {
    const [answer] = (await Promise.race([once(relays, 'message', { signal }), ended])) as [
      RelayAnswer,
    ];
    return answer;
  } finally {
    ended.catch(() => undefined);
    waiting.abort();
  }
}
