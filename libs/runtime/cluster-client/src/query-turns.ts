/**
 * Makes a gateway's queries take turns. Without that, a burst would wait at a storage for longer
 * than an attempt may take, and the gateway would take the timeouts for a failure of that storage.
 *
 * Scans and lookups have separate slots, so that the definitions which a write needs do not wait
 * behind listings. A query that may have to wait for its revision would block a slot while idle.
 * It takes none, but stays here while a query for the same or a lower revision is waiting at a storage.
 */
import { asksForOneKey, type Query } from '@kvstore/state-machine';
import { type LogIndex, revision, type Revision } from '@kvstore/std';
import type { WaitingQuery, WaitingRead } from './waiting-read.ts';

export interface Turn {
  readonly read: WaitingQuery;
  /** The storage answers once it has applied this index. */
  readonly minIndex: LogIndex;
}

interface Lane {
  /** In order of arrival. `Reader` limits their number and times them out. */
  queued: Turn[];
  readonly running: Set<Turn>;
}

/** Enough to keep a storage busy, and few enough that the slowest pages are all read within an attempt. */
const SLOTS = 32;
const LOOKUPS: ReadonlySet<Query['kind']> = new Set([
  'chunk',
  'compaction',
  'definitions',
  'folder-usage',
  'lease',
  'mirror',
  'retention',
  'time',
]);

export class QueryTurns {
  /** The newest revision that a storage has answered with. */
  newestSeenRevision: Revision = revision(0);
  readonly #send: (turn: Turn) => boolean;
  readonly #scans = emptyLane();
  readonly #lookups = emptyLane();
  /** The queries for revisions above `newestSeenRevision`. */
  readonly #early = emptyLane();

  /** If `send` returns true, `end` must be called later. */
  constructor(send: (turn: Turn) => boolean) {
    this.#send = send;
  }

  /**
   * Whether scans from a ReadIndex round are still queued. Queries that need no round, such as
   * eventual and lease reads, do not count. Otherwise a steady stream of them could postpone the
   * next round forever.
   */
  get hasBacklog(): boolean {
    return this.#scans.queued.some(({ read }) => read.isLinearizable && !read.mayUseLease);
  }

  isScan(read: WaitingRead): boolean {
    return read.kind === 'query' && this.#laneOf(read) === this.#scans;
  }

  /** Sends the query, or queues it. */
  add(turn: Turn): void {
    const lane = this.#laneOf(turn.read);
    if (lane === undefined) {
      this.#send(turn);
      return;
    }
    // Drop the queries that have timed out. The queue is scanned only if its oldest is one of them.
    if (lane.queued[0]?.read.settled) lane.queued = lane.queued.filter(({ read }) => !read.settled);
    const mustWait =
      lane === this.#early ? this.#isPreceded(turn.read) : lane.running.size >= SLOTS;
    if (mustWait) lane.queued.push(turn);
    else this.#start(lane, turn);
  }

  /** The queries that wait for this turn to end. */
  queuedBehind(turn: Turn): readonly WaitingQuery[] {
    return this.#runningLaneOf(turn)?.queued.map(({ read }) => read) ?? [];
  }

  /** Starts the queries whose turn has come. */
  end(turn: Turn): void {
    const lane = this.#runningLaneOf(turn);
    if (lane === undefined) return;
    lane.running.delete(turn);
    if (lane === this.#early) {
      const waiting = lane.queued.splice(0).sort((a, b) => a.read.minRevision - b.read.minRevision);
      for (const each of waiting) if (!each.read.settled) this.add(each);
      return;
    }
    while (lane.running.size < SLOTS) {
      const next = lane.queued.shift();
      if (next === undefined) return;
      if (!next.read.settled) this.#start(lane, next);
    }
  }

  #start(lane: Lane, turn: Turn): void {
    if (this.#send(turn)) lane.running.add(turn);
  }

  /** A storage that cannot answer the earlier query yet could not answer this one either. */
  #isPreceded({ minRevision }: WaitingQuery): boolean {
    for (const { read } of this.#early.running) if (read.minRevision <= minRevision) return true;
    return false;
  }

  /** The access rules take no turn, because the answers that hold the slots may be waiting for them. */
  #laneOf({ query, minRevision }: WaitingQuery): Lane | undefined {
    if (query.kind === 'access') return undefined;
    if (minRevision > this.newestSeenRevision) return this.#early;
    const isLookup = query.kind === 'range' ? asksForOneKey(query) : LOOKUPS.has(query.kind);
    return isLookup ? this.#lookups : this.#scans;
  }

  #runningLaneOf(turn: Turn): Lane | undefined {
    if (this.#scans.running.has(turn)) return this.#scans;
    if (this.#lookups.running.has(turn)) return this.#lookups;
    return this.#early.running.has(turn) ? this.#early : undefined;
  }
}

function emptyLane(): Lane {
  return { queued: [], running: new Set() };
}
