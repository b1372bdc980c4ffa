/**
 * The processes of a mesh, and where each takes links. Both lanes of a process share one list.
 *
 * Invariant: a process that has left for good never comes back, whatever others still tell of it. Its name is not used again.
 */
import { randomBytes } from 'node:crypto';
import type { LinkPlace } from '../links/dial-link.ts';

export class MeshPeers {
  readonly own: string;
  /** Of this process in this start. */
  readonly process = randomBytes(8).toString('hex');
  readonly #places = new Map<string, LinkPlace>();
  /** Where others say that a process is, when that is elsewhere. Not passed on: two nodes would swap their places for ever. */
  readonly #hearsay = new Map<string, LinkPlace>();
  readonly #gone = new Set<string>();
  readonly #listeners = new Set<() => void>();
  #members: ReadonlySet<string> | undefined;
  #looksElsewhere = false;
  /** Where another process last said that this one is. */
  ownHearsay: LinkPlace | undefined;

  constructor(own: string, known: ReadonlyMap<string, LinkPlace> = new Map()) {
    this.own = own;
    for (const [name, place] of known) if (name !== own) this.#places.set(name, place);
  }

  get places(): ReadonlyMap<string, LinkPlace> {
    return this.#places;
  }

  /** The process itself has told it, or was found there. */
  learn(name: string, place: LinkPlace): void {
    if (name === this.own || this.#gone.has(name)) return;
    this.#hearsay.delete(name);
    const known = this.#places.get(name);
    if (known !== undefined && isSame(known, place)) return;
    this.#places.set(name, place);
    this.#tell();
  }

  /** Another process has told it. */
  hear(name: string, place: LinkPlace): void {
    if (name === this.own) this.ownHearsay = place;
    const known = this.#places.get(name);
    if (known === undefined) this.learn(name, place);
    else if (!isSame(known, place)) this.#hearsay.set(name, place);
  }

  /** Where to look for it now: by turns, where it was and where others say that it is. */
  whereToLook(name: string): LinkPlace | undefined {
    const elsewhere = this.#hearsay.get(name);
    if (elsewhere === undefined) return this.#places.get(name);
    this.#looksElsewhere = !this.#looksElsewhere;
    return this.#looksElsewhere ? elsewhere : this.#places.get(name);
  }

  leave(name: string): void {
    this.#gone.add(name);
    this.#hearsay.delete(name);
    if (this.#places.delete(name)) this.#tell();
  }

  /** The members of the cluster decide whether it can be reached. Until they are known, all processes do. */
  count(members: Iterable<string>): void {
    const next = new Set(members);
    const before = this.#members;
    if (before?.size === next.size && [...next].every((name) => before.has(name))) return;
    this.#members = next;
    this.#tell();
  }

  /** The others whose majority, with this process, makes the bus connected. */
  get counted(): readonly string[] {
    const members = this.#members ?? this.#places.keys();
    return [...members].filter((name) => name !== this.own);
  }

  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  #tell(): void {
    for (const listener of this.#listeners) listener();
  }
}

function isSame(one: LinkPlace, other: LinkPlace): boolean {
  return one.host === other.host && one.port === other.port;
}
