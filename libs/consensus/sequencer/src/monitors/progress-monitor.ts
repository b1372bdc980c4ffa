/**
 * Reports the logs and storages that answer the leader but make no progress. A "part" is a member's
 * log (its consensus process) or its storage. The monitor uses only data that members already send.
 *
 * Invariants
 *   1. A log or storage is stuck only if it has lacked committed entries at every check and has not
 *      advanced. Slow progress does not count.
 *   2. The monitor counts checks, about one a second, instead of elapsed time. So a pause of this
 *      process cannot make others look stuck.
 *   3. Each standstill is reported once, and so is the progress that ends it.
 */
import type { NodeId } from '@kvstore/std';
import type { MemberPart, SequencerNotice } from '../sequencer-report.ts';

export interface PartPosition {
  readonly node: NodeId;
  readonly part: MemberPart;
  /** The last durable entry of a log, or the last applied one of a storage. */
  readonly index: number;
}

export interface ProgressMonitorOptions {
  /** The positions of the logs and storages that respond. */
  positions(): Iterable<PartPosition>;
  onNotice(notice: SequencerNotice): void;
}

interface Standstill {
  readonly index: number;
  /** The number of consecutive checks that found `index` unchanged. */
  readonly unchangedChecks: number;
}

/**
 * The minimum interval between checks: a little less than the tick interval of an idle leader, so
 * that each of its ticks runs a check.
 */
const CHECK_MS = 950;
/**
 * Checks without progress before a part counts as stuck. A storage gets more, because it may pause
 * for a flush or a heavy entry.
 */
const CHECKS_MAX: Readonly<Record<MemberPart, number>> = { consensus: 5, storage: 15 };

export class ProgressMonitor {
  readonly #options: ProgressMonitorOptions;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  /** The lagging logs and storages, keyed by part and node. */
  #behind: ReadonlyMap<string, Standstill> = new Map();

  constructor(options: ProgressMonitorOptions) {
    this.#options = options;
  }

  isStuck(part: MemberPart, node: NodeId): boolean {
    return (this.#behind.get(`${part} ${node}`)?.unchangedChecks ?? 0) >= CHECKS_MAX[part];
  }

  /** Called when leadership begins or ends. */
  reset(): void {
    this.#behind = new Map();
  }

  /** Called on each tick while this node leads. */
  tick(nowMs: number, commitIndex: number): void {
    if (nowMs - this.#checkedAtMs < CHECK_MS) return;
    this.#checkedAtMs = nowMs;
    const nowBehind = new Map<string, Standstill>();
    for (const { node, part, index } of this.#options.positions()) {
      const name = `${part} ${node}`;
      const wasStuck = this.isStuck(part, node);
      const previous = this.#behind.get(name);
      const unchangedChecks = previous?.index === index ? previous.unchangedChecks + 1 : 0;
      if (index < commitIndex) nowBehind.set(name, { index, unchangedChecks });
      if (unchangedChecks === CHECKS_MAX[part]) {
        this.#options.onNotice({ kind: 'stuck', node, part, index });
      } else if (wasStuck && unchangedChecks === 0) {
        this.#options.onNotice({ kind: 'advances-again', node, part });
      }
    }
    this.#behind = nowBehind;
  }
}
