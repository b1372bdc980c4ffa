/**
 * Watches the disk of a storage (ADR 48). It reports the level to the consensus of its member, where
 * writes are admitted. While space is short, it has the engine free what it can.
 */
import {
  type BeaconSpace,
  type OwnWork,
  type Shortage,
  shortageOf,
  SpaceLevel,
} from '@kvstore/contract';
import { STORAGE_FEATURES } from '@kvstore/features/storage';
import { type NodeContext, SpaceGauge } from '@kvstore/process';
import type { ReplicaSpace } from '@kvstore/replica';
import { crash } from '@kvstore/std';
import type { OpenedReplica } from '../open-replica.ts';
import { ReportedWork } from './reported-work.ts';
import { SpacedReseal } from './spaced-reseal.ts';

/** An unchanged shortage is repeated at this interval, because a report may get lost, or consensus restart. */
const REPORT_MS = 200;
/** A storage cannot crowd others on its volume while the room is this many times its size. */
const SHARERS_MAX = 16;
/** A snapshot asks for room before each file, and tries again every second while it has none. */
const SNAPSHOT_LISTED_MS = 10_000;
const FLUSH_PAUSE_MS = 1_000;
/** While space is short, a memtable is flushed when it reaches this fraction of the disk. */
const MEMTABLE_DISK_FRACTION = 1 / 16;

export class StorageSpace implements ReplicaSpace {
  readonly gauge: SpaceGauge;
  readonly reportedWork: ReportedWork;
  readonly reseal: SpacedReseal;
  readonly #context: NodeContext;
  readonly #opened: OpenedReplica;
  #reported: { readonly level: SpaceLevel; readonly atMs: number } = {
    level: SpaceLevel.ample,
    atMs: 0,
  };
  #snapshot: { readonly shortage: Shortage | undefined; readonly atMs: number } | undefined;
  #isFlushing = false;
  #flushed = { garbage: '', atMs: -Infinity };

  constructor(context: NodeContext, opened: OpenedReplica) {
    this.#context = context;
    this.#opened = opened;
    this.reportedWork = new ReportedWork(context.clock);
    this.gauge = new SpaceGauge({
      path: context.dataPath,
      limitBytes: context.diskLimitBytes,
      needs: (sharedVolume) => this.#needsWithPeersOn(sharedVolume),
      isWriteFailing: () => {
        const { flushError, compactionError } = opened.store.statistics;
        return (flushError ?? compactionError) !== undefined;
      },
      onMeasured: () => {
        opened.store.setShortOfSpace(this.gauge.level >= SpaceLevel.low);
        this.#report();
        this.#flushIfUseful().catch(crash);
      },
    });
    this.reseal = new SpacedReseal(opened, () => this.#measureOwnShare());
    opened.replica.space = this;
  }

  get beacon(): BeaconSpace | undefined {
    const { room, roomBytes, level } = this.gauge;
    const { flushBytes, mergeBytes } = this.#opened.store.spaceNeeds;
    const { segmentBytes } = this.#opened.store.statistics;
    const mayMatter = roomBytes < (flushBytes + segmentBytes) * SHARERS_MAX;
    if (room === undefined || (level === SpaceLevel.ample && !mayMatter)) return undefined;
    return { volume: room.volume, flushBytes, mergeBytes };
  }

  /**
   * Whether removals in the background must wait for a compaction of history, because they take
   * space until then. They go on while a compaction would free too little, so they always advance.
   */
  get pausesRemovals(): boolean {
    const { removalRoomBytes, shortDisk } = this.gauge;
    if (removalRoomBytes > 0 || shortDisk === undefined) return false;
    const sizes = STORAGE_FEATURES.map((each) => each.removalHistoryBytes?.(this.#opened.replica));
    return sizes.some((bytes = 0) => bytes >= shortDisk.historyBytesMin);
  }

  /** The work without a client that takes space on this disk, or waits for some. */
  get work(): readonly OwnWork[] {
    const { replica } = this.#opened;
    const { node } = this.#context;
    const snapshot = this.#currentSnapshot && {
      name: `the snapshot for ${node}`,
      shortage: this.#currentSnapshot.shortage,
      remedy: `Enlarge the disk of ${node}, or run \`kvstore member remove ${node}\`.`,
    };
    return [
      ...STORAGE_FEATURES.flatMap((feature) => feature.work?.(replica) ?? []),
      ...this.reseal.work,
      ...(snapshot ? [snapshot] : []),
      ...this.reportedWork.all,
    ];
  }

  get lacksRoomForSnapshot(): boolean {
    return this.#currentSnapshot?.shortage !== undefined;
  }

  /**
   * On a disk of its own, a member may become as full as the one that it copies. On a shared one,
   * it must leave the room of the writers.
   */
  async admitsSnapshot(bytes: number): Promise<boolean> {
    await this.gauge.measure();
    const { room, bytesAboveMargin } = this.gauge;
    const isShared = room?.isLimited === false && this.#peersOn(room.volume).length > 0;
    const shortage = shortageOf(bytes, isShared ? room.roomBytes : bytesAboveMargin);
    this.#snapshot = { shortage, atMs: this.#context.clock.monotonicMs() };
    return shortage === undefined;
  }

  /** The room for work that all members do at once. */
  async #measureOwnShare(): Promise<number> {
    await this.gauge.measure();
    const { room } = this.gauge;
    if (room === undefined) return Infinity;
    return room.roomBytes / (room.isLimited ? 1 : 1 + this.#peersOn(room.volume).length);
  }

  get #currentSnapshot() {
    const ageMs = this.#context.clock.monotonicMs() - (this.#snapshot?.atMs ?? -Infinity);
    return ageMs < SNAPSHOT_LISTED_MS ? this.#snapshot : undefined;
  }

  /** Members hold the same data, so those on one volume flush and merge at about the same time. */
  #needsWithPeersOn(volume: number | undefined) {
    const needs = { ...this.#opened.store.spaceNeeds };
    for (const peer of this.#peersOn(volume)) {
      needs.flushBytes += peer.flushBytes;
      needs.mergeBytes += peer.mergeBytes;
    }
    return needs;
  }

  #peersOn(volume: number | undefined): readonly BeaconSpace[] {
    return this.#opened.replica.spaceOfPeers.filter((peer) => peer.volume === volume);
  }

  /**
   * A lower bound on the size of history. The metadata of a segment misses versions that a later
   * segment supersedes. So values that exceed the size of all current keys count too.
   */
  get historyBytes(): number {
    const { store, replica } = this.#opened;
    const supersededValueBytes = store.statistics.valueFiles.neededBytes - replica.status().bytes;
    return Math.max(store.spaceNeeds.historyBytes, supersededValueBytes);
  }

  #report(): void {
    const { level } = this.gauge;
    const atMs = this.#context.clock.monotonicMs();
    const isRepeatDue = level !== SpaceLevel.ample && atMs - this.#reported.atMs >= REPORT_MS;
    if (level === this.#reported.level && !isRepeatDue) return;
    this.#reported = { level, atMs };
    this.#opened.replica.reportSpace(level);
  }

  /**
   * Compactions see a new watermark and the removal of chunks only after a flush, which could
   * otherwise be minutes away. Small memtables also leave more of a small disk to data.
   */
  async #flushIfUseful(): Promise<void> {
    const { store, replica } = this.#opened;
    const { level, sizeBytes } = this.gauge;
    if (level === SpaceLevel.ample || this.#isFlushing || !replica.isReadable) return;
    const atMs = this.#context.clock.monotonicMs();
    const garbage = `${replica.status().history?.oldest} ${replica.stagedTotals.chunks}`;
    const hasNewGarbage =
      level >= SpaceLevel.low &&
      garbage !== this.#flushed.garbage &&
      atMs - this.#flushed.atMs >= FLUSH_PAUSE_MS;
    const { flushBytes } = store.spaceNeeds;
    const isMemtableLarge = flushBytes >= sizeBytes * MEMTABLE_DISK_FRACTION;
    if (!hasNewGarbage && !isMemtableLarge) return;
    // A flush that fails makes the leader refuse essential writes too.
    if (flushBytes >= (this.gauge.disk?.freeBytes ?? 0)) return;
    this.#isFlushing = true;
    this.#flushed = { garbage, atMs };
    // A rejection means that the engine was closed, or has reported its failure already.
    await store.flush().catch(() => undefined);
    this.#isFlushing = false;
  }
}
