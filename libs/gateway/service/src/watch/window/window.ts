/**
 * The first keys of a query at one revision, without their values. A window never changes, so
 * equal watches can share it.
 *
 * A key's "row" is its position in the query: its index term, if any, followed by the key. Keys and
 * rows are strings with one character for each byte.
 *
 * Invariant: a window with fewer keys than its limit has the whole result, unless it is still being
 * filled.
 */
import { hash } from 'node:crypto';
import { mapKeyOf, type WatchedChange, WatchedRevision } from '@kvstore/cluster-client';
import { writtenAt } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';

export interface WindowShape {
  readonly limit: number;
  readonly reverse: boolean;
}

export interface Member {
  readonly key: string;
  readonly row: string;
}

/** The estimated memory of a member without its text, and of a window without its members. */
const MEMBER_BYTES = 96;
const WINDOW_BYTES = 256;

export class Window {
  readonly shape: WindowShape;
  /** In the order of the query. */
  readonly members: readonly Member[];
  readonly bytes: number;
  #digest: string | undefined;

  constructor(shape: WindowShape, members: readonly Member[] = []) {
    this.shape = shape;
    this.members = members;
    this.bytes = members.reduce(
      (sum, { key, row }) => sum + MEMBER_BYTES + key.length + row.length,
      WINDOW_BYTES,
    );
  }

  get freePlaces(): number {
    return this.shape.limit - this.members.length;
  }

  /** Where a read of the keys after this window begins. Undefined if the window is not full. */
  get resumeAt(): Uint8Array | undefined {
    const last = this.#lastRowIfFull;
    if (last === undefined) return undefined;
    // A descending read excludes its position, and an ascending one includes it.
    return Buffer.from(this.shape.reverse ? last : `${last}\0`, 'latin1');
  }

  /** Equal for windows with the same shape and members. */
  get digest(): string {
    this.#digest ??= hash('sha256', JSON.stringify([this.shape, this.members]), 'base64');
    return this.#digest;
  }

  followedBy(members: readonly Member[]): Window {
    return new Window(this.shape, [...this.members, ...members]);
  }

  /**
   * Returns the part of the next window that is known without a read, or this window if the
   * revision does not concern it. A key that is put beyond a full window is left out, because
   * unknown keys may come before it.
   */
  after(watched: WatchedRevision): Window {
    const { limit, reverse } = this.shape;
    const { byKey, ascendingPuts } = watched.renderCached(indexOf);
    const direction = reverse ? -1 : 1;
    const last = this.#lastRowIfFull;
    const firstPuts = reverse ? ascendingPuts.slice(-limit) : ascendingPuts.slice(0, limit);
    const puts = firstPuts.filter(
      ({ row }) => last === undefined || direction * compareRows(row, last) <= 0,
    );
    const unchanged = this.members.filter(({ key }) => !byKey.has(key));
    if (puts.length === 0 && unchanged.length === this.members.length) return this;
    const members = [...unchanged, ...puts].sort((a, b) => direction * compareRows(a.row, b.row));
    return new Window(this.shape, members.slice(0, limit));
  }

  /**
   * Returns the events that turn this window into `next`: the removals, then the puts, each in the
   * order of the query. `read` has the entries that were read to fill `next`.
   */
  eventsUntil(
    next: Window,
    watched: WatchedRevision,
    read: readonly WatchedChange[],
  ): WatchedRevision {
    const { byKey } = watched.renderCached(indexOf);
    const nextKeys = new Set(next.members.map(({ key }) => key));
    const removals = this.members
      .filter(({ key }) => !nextKeys.has(key))
      .map(({ key }) => {
        const change = byKey.get(key);
        return change?.record.kind === 'tombstone' ? change : pushedOut(key, watched);
      });
    const knownMembers = next.members.slice(0, next.members.length - read.length);
    const puts = knownMembers.flatMap(({ key }) => byKey.get(key) ?? []);
    const refills = read.map((change) => refillOf(change, watched.revision));
    return new WatchedRevision(watched.revision, [...removals, ...puts, ...refills]);
  }

  get #lastRowIfFull(): string | undefined {
    return this.freePlaces === 0 ? this.members.at(-1)?.row : undefined;
  }
}

export function memberOf({ key, order }: Pick<WatchedChange, 'key' | 'order'>): Member {
  const name = mapKeyOf(key);
  if (order === undefined) return { key: name, row: name };
  return { key: name, row: mapKeyOf(Buffer.concat([Buffer.from(order, 'hex'), key])) };
}

/** Built once for all windows, so that the work of each follows its limit and not the revision. */
function indexOf({ changes }: WatchedRevision) {
  const byKey = new Map<string, WatchedChange>();
  const ascendingPuts: Member[] = [];
  for (const change of changes) {
    const member = memberOf(change);
    byKey.set(member.key, change);
    if (change.record.kind === 'value') ascendingPuts.push(member);
  }
  ascendingPuts.sort((a, b) => compareRows(a.row, b.row));
  return { byKey, ascendingPuts };
}

function compareRows(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

function pushedOut(key: string, { revision, changes }: WatchedRevision): WatchedChange {
  const { namespace, record } = changes[0] as WatchedChange;
  return {
    namespace,
    key: Buffer.from(key, 'latin1'),
    record: {
      kind: 'tombstone',
      cause: 'delete',
      modRevision: revision,
      removedAt: writtenAt(record),
    },
    left: true,
  };
}

function refillOf(change: WatchedChange, revision: Revision): WatchedChange {
  return change.record.modRevision === revision ? change : { ...change, isUnchanged: true };
}
