/**
 * The address book of a mesh, in which processes connect directly to each other, without NATS. Both
 * lanes of a process share it. A process may move, and its address is learned in three ways:
 *   - `recordReached`: we have connected to the process. This replaces the known address.
 *   - `recordVisit`: the process has connected to us (a "visit"). This replaces the known address
 *     too.
 *   - `recordReported`: a third process has named the address. The report may be outdated, so it
 *     never replaces a known address. If the two differ, they are dialled in turns.
 *
 * The class also records which processes are members, because the bus counts as connected only
 * while it reaches a majority of them.
 *
 * Invariant: a process that has departed (was removed from the cluster) is not dialled, even if
 * others still report its address. The exception is a visit: if the departed process connects to
 * us, we dial back, so that it can learn of its removal.
 */
import { randomBytes } from 'node:crypto';
import type { LinkEndpoint } from '../links/dial-link.ts';

/** How long a visit lasts, counted from when the process connects. */
export const VISIT_MS = 10_000;

export class MeshPeers {
  readonly ownName: string;
  /** A random id that changes each time the process starts. */
  readonly processId = randomBytes(8).toString('hex');
  readonly #endpoints = new Map<string, LinkEndpoint>();
  /**
   * Addresses reported by others that differ from the known ones. They are not announced to peers,
   * because two nodes would pass conflicting addresses back and forth forever.
   */
  readonly #alternativeEndpoints = new Map<string, LinkEndpoint>();
  readonly #departed = new Set<string>();
  /**
   * For each process that has connected to us, the time until which its address is kept even if it
   * has departed.
   */
  readonly #visitsUntilMs = new Map<string, number>();
  readonly #listeners = new Set<() => void>();
  #members: ReadonlySet<string> | undefined;
  /** The processes for which `nextEndpoint` has last returned the alternative address. */
  readonly #lastDialledAtAlternative = new Set<string>();
  /** This process's address, as last reported by another one. */
  ownReportedEndpoint: LinkEndpoint | undefined;

  constructor(own: string, known: ReadonlyMap<string, LinkEndpoint> = new Map()) {
    this.ownName = own;
    for (const [name, endpoint] of known) if (name !== own) this.#endpoints.set(name, endpoint);
  }

  get endpoints(): ReadonlyMap<string, LinkEndpoint> {
    return this.#endpoints;
  }

  recordReached(name: string, endpoint: LinkEndpoint): void {
    if (!this.#departed.has(name)) this.#record(name, endpoint);
  }

  /**
   * Records the address that a process announced when it connected to us. The address is recorded
   * even for a departed process, because our replies need a link back to that process.
   */
  recordVisit(name: string, endpoint: LinkEndpoint, nowMs = performance.now()): void {
    this.#visitsUntilMs.set(name, nowMs + VISIT_MS);
    this.#record(name, endpoint);
  }

  #record(name: string, endpoint: LinkEndpoint): void {
    if (name === this.ownName) return;
    this.#alternativeEndpoints.delete(name);
    const known = this.#endpoints.get(name);
    if (known !== undefined && isSame(known, endpoint)) return;
    this.#endpoints.set(name, endpoint);
    this.#notify();
  }

  /**
   * Records an address reported by a third process. If no address is known for `name`, the report
   * is trusted as if the process had been reached there. Otherwise a differing address is only kept
   * as an alternative for `nextEndpoint`.
   */
  recordReported(name: string, endpoint: LinkEndpoint): void {
    if (name === this.ownName) this.ownReportedEndpoint = endpoint;
    const known = this.#endpoints.get(name);
    if (known === undefined) this.recordReached(name, endpoint);
    else if (!isSame(known, endpoint)) this.#alternativeEndpoints.set(name, endpoint);
  }

  /** The address to dial next: the alternative, if there is one, and the known address in turns. */
  nextEndpoint(name: string): LinkEndpoint | undefined {
    const reported = this.#alternativeEndpoints.get(name);
    if (reported === undefined) return this.#endpoints.get(name);
    const wasAlternativeLast = this.#lastDialledAtAlternative.delete(name);
    if (wasAlternativeLast) return this.#endpoints.get(name);
    this.#lastDialledAtAlternative.add(name);
    return reported;
  }

  /**
   * Marks a process as departed, and forgets its address. Has no effect within `VISIT_MS` after the
   * process has connected to us, because we may still need the address to dial back. The caller
   * must then try again later.
   */
  markDeparted(name: string, nowMs = performance.now()): void {
    const visitUntilMs = this.#visitsUntilMs.get(name);
    if (visitUntilMs !== undefined && nowMs < visitUntilMs) return;
    this.#visitsUntilMs.delete(name);
    this.#departed.add(name);
    this.#alternativeEndpoints.delete(name);
    if (this.#endpoints.delete(name)) this.#notify();
  }

  /**
   * Sets the members that count towards the majority in `MeshBus.status`. Until it is called, all
   * processes count.
   */
  setMembers(members: Iterable<string>): void {
    const next = new Set(members);
    const before = this.#members;
    if (before?.size === next.size && [...next].every((name) => before.has(name))) return;
    this.#members = next;
    this.#notify();
  }

  /** The other members. The bus is connected if this process and the reachable members form a majority. */
  get otherMembers(): readonly string[] {
    const members = this.#members ?? this.#endpoints.keys();
    return [...members].filter((name) => name !== this.ownName);
  }

  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}

function isSame(one: LinkEndpoint, other: LinkEndpoint): boolean {
  return one.host === other.host && one.port === other.port;
}
