/**
 * The age of the oldest committed entry that is not archived yet. The leader announces its commit
 * index in periodic messages called marks. A service that receives none cannot know what is
 * committed, so everything since the last mark counts as lag.
 */
import type { Mark } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';

interface Heard {
  readonly committed: number;
  readonly atMs: number;
}

/**
 * Maximum number of tracked marks. Beyond it the lag is slightly underreported, until the archive
 * has caught up.
 */
const HEARD_MAX = 1_000;
/**
 * How long a mark may be overdue, beyond the idle period that the previous mark announced. This is
 * longer than an election takes.
 */
const SILENT_MS = 10_000;

export class ArchiveLag {
  /** The commit indexes received, in order. Only the first can already be archived. */
  readonly #heard: Heard[] = [];
  #archived = 0;
  #committed = 0;
  #mark: Mark | undefined;
  #markedMs: number;

  constructor(nowMs: number) {
    this.#markedMs = nowMs;
  }

  /** Records the leader's latest mark. */
  hear(mark: Mark, nowMs: number): void {
    if (mark === this.#mark) return;
    [this.#mark, this.#markedMs] = [mark, nowMs];
    const { commitIndex: committed } = mark;
    if (committed === this.#committed) return;
    if (committed < this.#committed) this.#heard.length = 0;
    this.#committed = committed;
    if (committed > this.#archived && this.#heard.length < HEARD_MAX) {
      this.#heard.push({ committed, atMs: nowMs });
    }
  }

  /**
   * Records the last archived entry. `last` decreases if the archive has lost its end, or another
   * history has begun.
   */
  archived(last: LogIndex, nowMs: number): void {
    this.#archived = last;
    while (this.#heard[0] !== undefined && this.#heard[0].committed <= last) this.#heard.shift();
    if (this.#heard.length === 0 && this.entries > 0) {
      this.#heard.push({ committed: this.#committed, atMs: nowMs });
    }
  }

  get entries(): number {
    return Math.max(0, this.#committed - this.#archived);
  }

  ms(nowMs: number): number {
    const waitsMs = this.entries === 0 ? 0 : nowMs - (this.#heard[0]?.atMs ?? nowMs);
    const silentMs = nowMs - this.#markedMs;
    const isSilent = silentMs > SILENT_MS + (this.#mark?.restMs ?? 0);
    return isSilent ? Math.max(waitsMs, silentMs) : waitsMs;
  }
}
