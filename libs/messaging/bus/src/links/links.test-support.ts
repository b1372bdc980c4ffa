/** Test processes with links to each other, and a shared memory bus as their fallback. */
import { payloadBytes } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { MemoryBus } from '../memory/memory-bus.ts';
import type { LinkEndpoint } from './dial-link.ts';
import type { LinkIdentity } from './handshake.ts';
import { LinkListener, type LinkRefusal } from './link-listener.ts';
import { LinkedBus, type LinkedBusOptions } from './linked-bus.ts';
import type { LinkEvent } from './peer-link.ts';

export const HOST = '127.0.0.1';
export const LANE = 'data';
/** An ack timeout so long that it does not expire even on a busy machine. */
export const PATIENT_MS = 60_000;

export function identityOf(name: string, other: Partial<LinkIdentity> = {}): LinkIdentity {
  const secret = new Uint8Array(32).fill(1);
  return {
    cluster: 'dev',
    group: 'g0',
    name,
    secret,
    tls: undefined,
    ...other,
  };
}

/** The subject that only the named process subscribes to. */
export const subjectOf = (name: string): string => `raft.${name}`;

export interface LinkedProcess {
  readonly bus: LinkedBus;
  readonly listener: LinkListener;
  readonly events: LinkEvent[];
  readonly refusals: LinkRefusal[];
  /** The messages received on the process's own subject, as text. */
  readonly texts: string[];
}

export class LinkedProcesses {
  /** The messages that the fallback bus has carried. */
  readonly behind: string[] = [];
  /** The address at which each process is dialled. A test may substitute a proxy. */
  readonly endpoints = new Map<string, LinkEndpoint>();
  readonly #bus = new MemoryBus((subject, deliver) => {
    this.behind.push(subject);
    deliver();
  });
  readonly #open: LinkedProcess[] = [];

  async start(
    name: string,
    identity: Partial<LinkIdentity> = {},
    options: Partial<LinkedBusOptions> = {},
  ): Promise<LinkedProcess> {
    const refusals: LinkRefusal[] = [];
    const listener = await LinkListener.open({
      identity: identityOf(name, identity),
      host: HOST,
      port: 0,
      onRefused: (refusal) => refusals.push(refusal),
    });
    this.endpoints.set(name, { host: HOST, port: listener.port });
    const events: LinkEvent[] = [];
    const bus = new LinkedBus({
      fallback: this.#bus,
      listener,
      lane: LANE,
      ackTimeoutMs: PATIENT_MS,
      peerOf: (subject) => /^raft\.(.+)$/.exec(subject)?.[1],
      acceptsSubject: (subject) => subject === subjectOf(name),
      locate: async (peer) => this.endpoints.get(peer),
      onEvent: (event) => events.push(event),
      ...options,
    });
    const texts: string[] = [];
    bus.subscribe(subjectOf(name), ({ payload }) =>
      texts.push(Buffer.from(payloadBytes(payload)).toString()),
    );
    const process = { bus, listener, events, refusals, texts };
    this.#open.push(process);
    return process;
  }

  async close(): Promise<void> {
    for (const { bus, listener } of this.#open) {
      await listener.close();
      await bus.close();
    }
  }
}

/** A link is dialled when there is something to send. */
export async function untilLinked(bus: LinkedBus, to: string): Promise<void> {
  await eventually(`a link to ${to}`, () => {
    if (bus.links > 0) return true;
    bus.publish(subjectOf(to), Buffer.from('is there a link?'));
    return false;
  });
}
