/**
 * The relays between the nodes of a cluster under test, in a process of their own, so that a busy
 * test process does not delay the cluster's messages. `Network` starts this process.
 *
 * Each node reaches the nats-server through a relay of its own. The others reach its direct links through another one.
 */
import { TcpProxy } from '../../../libs/testing/src/tcp-proxy.ts';
import {
  decodeGreeting,
  HANDSHAKE_BYTES_MAX,
  PieceReader,
} from '../../../libs/messaging/bus/src/links/link-wire.ts';

export interface RelayPlan {
  readonly natsPort: number;
  readonly nodes: readonly {
    readonly name: string;
    /** The port on which the node accepts links. Its relay uses the same port at `linkHost`. */
    readonly linkPort: number;
  }[];
  readonly linkHost: string;
}

/** Which of a node's outgoing traffic is blocked. */
export interface Silence {
  readonly node: string;
  readonly on: 'links' | 'links and NATS';
}

/** An instruction for the relays. Without `silence`, all traffic passes. */
export interface RelayOrder {
  readonly silence?: Silence | undefined;
}

/**
 * The port at which each node reaches the nats-server. Sent at startup, and again after each order
 * is applied.
 */
export type RelayAnswer = Readonly<Record<string, number>>;

interface Relays {
  readonly nats: TcpProxy;
  readonly links: TcpProxy;
}

const plan = JSON.parse(process.argv[2] as string) as RelayPlan;
const relays = new Map<string, Relays>();
for (const { name, linkPort } of plan.nodes) {
  relays.set(name, {
    nats: await TcpProxy.start(plan.natsPort),
    links: await TcpProxy.start(linkPort, { host: plan.linkHost, port: linkPort }),
  });
}

function hold({ node: from, on }: Silence): void {
  const isFrom = (greeting: Uint8Array): boolean => dialledBy(greeting) === from;
  for (const [node, { nats, links }] of relays) {
    // Block what the node sends on its own links, and its acknowledgements on the links of others.
    if (node === from) links.blackHole('to-client');
    else links.blackHole('to-server', isFrom);
    if (node === from && on === 'links and NATS') nats.blackHole('to-server');
  }
}

function dialledBy(greeting: Uint8Array): string | undefined {
  const [piece] = new PieceReader(HANDSHAKE_BYTES_MAX).feed(greeting);
  return piece === undefined ? undefined : decodeGreeting(piece).from;
}

function answer(): void {
  const ports = [...relays].map(([node, { nats }]) => [node, nats.port] as const);
  process.send?.(Object.fromEntries(ports) satisfies RelayAnswer);
}

process.on('message', ({ silence }: RelayOrder) => {
  for (const { nats, links } of relays.values()) for (const each of [nats, links]) each.heal();
  if (silence !== undefined) hold(silence);
  answer();
});
// Exit with the parent process.
process.on('disconnect', () => process.exit(0));
answer();
