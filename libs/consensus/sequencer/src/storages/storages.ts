/**
 * Tracks the last beacon (periodic status message) of each member's storage. The leader learns from
 * the beacons:
 *   - when to propose a clock entry, an empty entry that triggers expirations;
 *   - whether storages lag so far that proposals must wait;
 *   - which entries the log must keep for each storage. While a storage receives a snapshot, its
 *     beacon has the field `needs`: the first entry that it will need afterwards.
 *
 * This class also tracks each node's wall clock, as reported by the node's consensus and storage,
 * and computes the time that a majority has reached. The Raft core, not this class, computes how
 * much a quorum of storages holds durably.
 *
 * `nowMs` is always monotonic time.
 */
import { type Beacon, STORAGE_SILENT_MS } from '@kvstore/contract';
import { logIndex, type LogIndex, type LogTimeMs, type NodeId } from '@kvstore/std';
import type { Members } from '../members/members.ts';

interface LastBeacon {
  readonly beacon: Beacon;
  readonly atMs: number;
}

/** How long the log is kept for a storage that receives a snapshot without making progress. */
const HOLD_MS_MAX = 10 * 60_000;

/** Keeps the log from entry `needs` on, for a storage that is receiving a snapshot. */
interface SnapshotHold {
  readonly needs: LogIndex;
  /** When the storage first reported that it needs this index. */
  readonly sinceMs: number;
  readonly lastBeaconAtMs: number;
}

export class Storages {
  readonly #members: Members;
  readonly #lastBeacons = new Map<NodeId, LastBeacon>();
  readonly #holds = new Map<NodeId, SnapshotHold>();
  readonly #wallClocks = new Map<NodeId, { readonly wallMs: number; readonly atMs: number }>();

  constructor(members: Members) {
    this.#members = members;
  }

  recordBeacon(node: NodeId, beacon: Beacon, nowMs: number): void {
    this.#forgetFormerMembers();
    if (!this.#members.all.includes(node)) return;
    this.#lastBeacons.set(node, { beacon, atMs: nowMs });
    this.#updateHold(node, beacon.needs, nowMs);
    this.recordWallClock(node, beacon.wallMs, nowMs);
  }

  /** Monotonic time of the last beacon of a member's storage; undefined when there was none. */
  lastBeaconAtMs(node: NodeId): number | undefined {
    return this.#lastBeacons.get(node)?.atMs;
  }

  /**
   * The applied index of a storage. Undefined if it is silent, does not serve, or is receiving a
   * snapshot.
   */
  appliedIndexOf(node: NodeId, nowMs: number): LogIndex | undefined {
    const lastBeacon = this.#lastBeacons.get(node);
    if (lastBeacon === undefined || !isFresh(lastBeacon.atMs, nowMs)) return undefined;
    const { healthy, needs, applied } = lastBeacon.beacon;
    return healthy && needs === undefined ? applied : undefined;
  }

  /** Whether one of these storages is not known to hold everything up to `index` durably. */
  isAnyBehind(nodes: readonly NodeId[], index: LogIndex): boolean {
    return nodes.some((node) => (this.#lastBeacons.get(node)?.beacon.durable ?? 0) < index);
  }

  /** `wallMs` is the wall clock of a node when it sent the message that has just arrived. */
  recordWallClock(node: NodeId, wallMs: number, nowMs: number): void {
    this.#forgetFormerMembers();
    if (this.#members.all.includes(node)) this.#wallClocks.set(node, { wallMs, atMs: nowMs });
  }

  /**
   * For each storage that is receiving a snapshot, the first entry that it will need from the log.
   * A storage that makes no progress for ten minutes is left out.
   */
  *snapshotHolds(nowMs: number): Generator<readonly [NodeId, LogIndex]> {
    for (const member of this.#members.all) {
      const hold = this.#holds.get(member);
      if (hold === undefined) continue;
      const { needs, sinceMs, lastBeaconAtMs } = hold;
      if (isFresh(lastBeaconAtMs, nowMs) && nowMs - sinceMs <= HOLD_MS_MAX) yield [member, needs];
    }
  }

  /** Starts, renews or ends a storage's hold. */
  #updateHold(node: NodeId, needs: LogIndex | undefined, nowMs: number): void {
    if (needs === undefined) {
      this.#holds.delete(node);
      return;
    }
    const previousHold = this.#holds.get(node);
    // Only a higher index restarts the timer. Otherwise an index that goes back and forth would
    // hold the log for ever.
    const sinceMs =
      previousHold === undefined || needs > previousHold.needs ? nowMs : previousHold.sinceMs;
    this.#holds.set(node, { needs, sinceMs, lastBeaconAtMs: nowMs });
  }

  /**
   * For each member's storage, the first entry that it does not hold durably; undefined if it has
   * sent no beacon. Storages that do not serve are left out: they fetch a snapshot, and
   * `snapshotHolds` lists them.
   */
  *neededIndexes(): Generator<readonly [NodeId, LogIndex | undefined]> {
    for (const member of this.#members.all) {
      const beacon = this.#lastBeacons.get(member)?.beacon;
      if (beacon === undefined) yield [member, undefined];
      else if (beacon.healthy) yield [member, logIndex(beacon.durable + 1)];
    }
  }

  /**
   * Returns the index that a majority of the voters' storages has applied. Undefined until enough
   * of them have sent a beacon.
   *
   * A storage that does not serve counts as 0, because its data may belong to another cluster or is
   * about to be replaced. If a majority does not serve, the storages therefore appear to lag, and
   * proposals wait. That is intended, because writes would get no outcomes.
   */
  majorityAppliedIndex(): LogIndex | undefined {
    const majorityValue = this.#members.reachedByMajority((voter) => {
      const beacon = this.#lastBeacons.get(voter)?.beacon;
      return beacon?.healthy === false ? 0 : beacon?.applied;
    });
    return majorityValue === undefined ? undefined : logIndex(majorityValue);
  }

  /** Whether the state has reached the feature level at which an entry can pause background work. */
  get obeysPauses(): boolean {
    return [...this.#lastBeacons.values()].some(({ beacon }) => beacon.space !== undefined);
  }

  cannotFlush(nowMs: number): boolean {
    return this.#isUnavoidable('cannotFlush', nowMs);
  }

  pauseRemovals(nowMs: number): boolean {
    return this.#isUnavoidable('pausesRemovals', nowMs);
  }

  /** Whether every majority includes a storage that reports this shortage, or all that serve do. */
  #isUnavoidable(shortage: 'cannotFlush' | 'pausesRemovals', nowMs: number): boolean {
    const serves = (node: NodeId): boolean => this.appliedIndexOf(node, nowMs) !== undefined;
    const isShort = (node: NodeId): boolean =>
      this.#lastBeacons.get(node)?.beacon[shortage] === true && serves(node);
    const { all } = this.#members;
    if (!all.some(isShort)) return false;
    const majorityHasRoom =
      this.#members.reachedByMajority((voter) => Number(!isShort(voter))) === 1;
    return !majorityHasRoom || all.filter(serves).every(isShort);
  }

  /**
   * The latest time that the wall clocks of a majority of the voters have reached. Another node's
   * clock is estimated as the time that it last sent, plus the time elapsed since. Undefined
   * without a majority.
   */
  majorityWallMs(self: NodeId, ownWallMs: number, nowMs: number): number | undefined {
    return this.#members.reachedByMajority((voter) =>
      voter === self ? ownWallMs : this.#wallMsOf(voter, nowMs),
    );
  }

  /** How far each known wall clock of a member is ahead of `majorityWallMs`. */
  wallClockOffsetsMs(self: NodeId, ownWallMs: number, nowMs: number): ReadonlyMap<NodeId, number> {
    const majorityValue = this.majorityWallMs(self, ownWallMs, nowMs);
    if (majorityValue === undefined) return new Map();
    const aheadMs = new Map([[self, ownWallMs - majorityValue]]);
    for (const node of this.#wallClocks.keys()) {
      const wallMs = this.#wallMsOf(node, nowMs);
      if (node !== self && wallMs !== undefined) aheadMs.set(node, wallMs - majorityValue);
    }
    return aheadMs;
  }

  /** Whether every other voter has sent its wall clock since `sinceMs`. */
  hasClocksSince(self: NodeId, sinceMs: number): boolean {
    const { voters, outgoing } = this.#members.inForce;
    const hasReported = (node: NodeId): boolean =>
      node === self || (this.#wallClocks.get(node)?.atMs ?? Number.NEGATIVE_INFINITY) >= sinceMs;
    return voters.every(hasReported) && outgoing.every(hasReported);
  }

  #wallMsOf(node: NodeId, nowMs: number): number | undefined {
    const reportedClock = this.#wallClocks.get(node);
    if (reportedClock === undefined || !isFresh(reportedClock.atMs, nowMs)) return undefined;
    return reportedClock.wallMs + (nowMs - reportedClock.atMs);
  }

  /**
   * Whether a clock entry is needed at log time `logTime`. Returns `due` if a storage has applied the
   * last clock entry, and still has something that expires by `logTime`. Returns `unheard` if no
   * storage has sent a beacon recently, and `idle` if nothing is due.
   */
  expiryStatus(
    logTime: LogTimeMs,
    lastClockEntry: LogIndex,
    nowMs: number,
  ): 'due' | 'unheard' | 'idle' {
    let hasHeardAny = false;
    for (const { beacon, atMs } of this.#lastBeacons.values()) {
      if (!isFresh(atMs, nowMs)) continue;
      hasHeardAny = true;
      const due = beacon.nextDue !== undefined && beacon.nextDue <= logTime;
      if (due && beacon.applied >= lastClockEntry) return 'due';
    }
    return hasHeardAny ? 'idle' : 'unheard';
  }

  /** Keeps the maps bounded. */
  #forgetFormerMembers(): void {
    const { all } = this.#members;
    for (const byNode of [this.#lastBeacons, this.#holds, this.#wallClocks]) {
      if (byNode.size <= all.length) continue;
      for (const knownNode of byNode.keys()) if (!all.includes(knownNode)) byNode.delete(knownNode);
    }
  }
}

function isFresh(atMs: number, nowMs: number): boolean {
  return nowMs - atMs <= STORAGE_SILENT_MS;
}
