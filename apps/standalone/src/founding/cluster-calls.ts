/**
 * Detects that a node without a cluster is really a member that has lost its disk. The other
 * members keep dialing such a member's link port. This module listens on that port, and reports
 * each connection attempt as a "call".
 *
 * Calls cannot be authenticated, because the cluster secret may have been lost with the disk.
 * Anyone could fake one. So a call may keep this node from running an empty store, but never stops
 * a store that has data. The listener can therefore be open while the node runs a store of its own,
 * alone.
 */
import { randomBytes } from 'node:crypto';
import { type LinkEndpoint, LinkListener, type LinkRefusal } from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import { openNatsTls, type ServiceStart } from '@kvstore/process';
import { isNodeId } from '@kvstore/std';
import { ownEndpoint } from '../own-endpoint.ts';

export interface ClusterCall {
  /** The member that calls, and its address. */
  readonly from: string;
  readonly address: string;
  /** The member that the caller expects at this address. */
  readonly to: string;
}

/**
 * The time within which every running member calls at least once. Members of version 0.2 retry at
 * least every 5 s, and later versions every second.
 */
const CALL_WINDOW_MS = 6_000;
/**
 * The shorter window for a cluster on one machine, whose members call four times a second. It
 * barely delays a node's start.
 */
const LOOPBACK_CALL_WINDOW_MS = 300;
const SECRET_BYTES = 32;
const GROUP = 'g0';

export class ClusterCallListener {
  /**
   * Whether the node listens only on loopback, with the default link port. A cluster that expects
   * the node is then assumed to be on this machine.
   */
  readonly isLoopbackWithDefaultPort: boolean;
  readonly endpoint: LinkEndpoint;
  onCall: (call: ClusterCall) => void = () => undefined;
  /**
   * Whether this node has a store of its own that is in use. Handshakes are refused either way. If
   * true, the refusal tells the caller that a different store runs at this address.
   */
  hasStore = false;
  #listener: LinkListener | undefined;
  #openedAtMs = 0;
  #last: { readonly call: ClusterCall; readonly atMs: number } | undefined;

  private constructor(config: Config, endpoint: LinkEndpoint) {
    this.isLoopbackWithDefaultPort = isLoopbackWithDefaultPort(config);
    this.endpoint = endpoint;
  }

  /**
   * Returns undefined if no cluster can expect this node, or if its port cannot be opened, which is
   * logged.
   */
  static async open(start: ServiceStart): Promise<ClusterCallListener | undefined> {
    const { config, log, shutdown } = start;
    // Port 0 lets the system choose a port, so this node cannot be at the address of a former
    // member.
    if ((config.linkPort ?? config.httpPort) === 0) return undefined;
    try {
      const calls = new ClusterCallListener(config, await ownEndpoint(config));
      await calls.#listen(start);
      shutdown.add('calls', () => calls.close());
      return calls;
    } catch (error) {
      log.event('warn', 'cannot listen for a cluster that expects a node at this address', {
        cause: error instanceof Error ? error.message : String(error),
        remedy: 'set link_port to a free port, or to 0 if this node never was in a cluster',
      });
      return undefined;
    }
  }

  /** The last call, if it arrived within `CALL_WINDOW_MS`. */
  get recentCall(): ClusterCall | undefined {
    if (this.#last === undefined) return undefined;
    return performance.now() - this.#last.atMs < CALL_WINDOW_MS ? this.#last.call : undefined;
  }

  /** How much longer this node has to listen until every running member has called. */
  get remainingListenMs(): number {
    const windowMs = this.isLoopbackWithDefaultPort ? LOOPBACK_CALL_WINDOW_MS : CALL_WINDOW_MS;
    return Math.max(0, this.#openedAtMs + windowMs - performance.now());
  }

  async close(): Promise<void> {
    await this.#listener?.close();
  }

  async #listen({ config, log, shutdown }: ServiceStart): Promise<void> {
    this.#listener = await LinkListener.open({
      // The secret is deliberately random. Every handshake fails, and `onRefused` reports the node
      // names that the caller sent.
      identity: {
        cluster: config.cluster,
        group: GROUP,
        name: '',
        secret: randomBytes(SECRET_BYTES),
        tls: await openNatsTls(config, { log, shutdown }),
        hasNoStore: () => !this.hasStore,
      },
      host: this.endpoint.host,
      port: this.endpoint.port,
      onRefused: (refusal) => this.#recordCall(refusal),
    });
    this.#openedAtMs = performance.now();
  }

  #recordCall({ call: names, address = 'an unknown address' }: LinkRefusal): void {
    // Validate the names, because they appear in the log and in answers.
    if (names === undefined || !isNodeId(names.from) || !isNodeId(names.to)) return;
    const call = { ...names, address };
    this.#last = { call, atMs: performance.now() };
    this.onCall(call);
  }
}

export function describeCall({ from, address, to }: ClusterCall): string {
  return `a cluster expects ${to} at this address: its member ${from} calls from ${address}`;
}

function isLoopbackWithDefaultPort({ linkHost, host, linkPort }: Config): boolean {
  return linkPort === undefined && ['127.0.0.1', 'localhost', '::1'].includes(linkHost ?? host);
}
