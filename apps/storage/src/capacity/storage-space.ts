/**
 * Watches the disk of a storage (ADR 48). It reports the level to the consensus of its member, where
 * writes are admitted. While space is short, it has the engine free what it can.
 */
import { SpaceLevel } from '@kvstore/contract';
import { type NodeContext, SpaceGauge } from '@kvstore/process';
import { crash } from '@kvstore/std';
import type { OpenedReplica } from '../open-replica.ts';
import { ReportedWork } from './reported-work.ts';

/** An unchanged shortage is repeated at this interval, because a report may get lost, or consensus restart. */
const REPORT_MS = 200;
const FLUSH_PAUSE_MS = 1_000;
/** While space is short, a memtable is flushed when it reaches this fraction of the disk. */
const MEMTABLE_DISK_FRACTION = 1 / 16;

export class StorageSpace {
  readonly gauge: SpaceGauge;
  readonly reportedWork: ReportedWork;
  readonly #context: NodeContext;
  readonly #opened: OpenedReplica;
  #reported: { readonly level: SpaceLevel; readonly atMs: number } = {
    level: SpaceLevel.ample,
    atMs: 0,
  };
  #isFlushing = false;
  #flushed = { garbage: '', atMs: -Infinity };

  constructor(context: NodeContext, opened: OpenedReplica) {
    this.#context = context;
    this.#opened = opened;
    this.reportedWork = new ReportedWork(context.clock);
    this.gauge = new SpaceGauge({
      path: context.dataPath,
      limitBytes: context.diskLimitBytes,
      needs: () => opened.store.spaceNeeds,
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
