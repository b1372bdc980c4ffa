/**
 * Reports the member processes that have stopped responding to the leader while a majority remains:
 * nothing fails yet, but fault tolerance is reduced. A "part" is one of a member's two processes,
 * consensus or storage.
 *
 * Invariants
 *   1. Within one leadership, each silence is reported once, and so is its end.
 *   2. Time during which this process was stalled does not count: messages that arrived meanwhile
 *      are still unread.
 */
import { STORAGE_SILENT_MS } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import { GRACE_MS } from './cluster-monitor.ts';
import type { MemberPart, SequencerNotice } from '../sequencer-report.ts';

export interface SilenceMonitorOptions {
  readonly node: NodeId;
  readonly members: { readonly all: readonly NodeId[] };
  /** Monotonic time of the last message; undefined when there was none. */
  lastMessageAtMs(part: MemberPart, node: NodeId): number | undefined;
  onNotice(notice: SequencerNotice): void;
}

export interface SilentPart {
  readonly node: NodeId;
  readonly part: MemberPart;
}

/** A longer gap between ticks means that this process stalled. An idle leader ticks once a second. */
const TICK_MS_MAX = 2_000;
const TIMEOUTS_MS: Readonly<Record<MemberPart, number>> = {
  consensus: GRACE_MS,
  storage: STORAGE_SILENT_MS,
};

interface Silence extends SilentPart {
  readonly sinceMs: number;
}

export class SilenceMonitor {
  readonly #options: SilenceMonitorOptions;
  /** When this node became leader or last resumed after a stall. Silence before that time does not count. */
  #observingSinceMs = 0;
  #tickedAtMs = Number.NEGATIVE_INFINITY;
  /** When each member was first seen. A new member's silence counts only from then. */
  #memberSinceMs: ReadonlyMap<NodeId, number> = new Map();
  /** Keyed by part and node. */
  #silent: ReadonlyMap<string, Silence> = new Map();

  constructor(options: SilenceMonitorOptions) {
    this.#options = options;
  }

  /** The processes reported as silent, in member order. */
  get silent(): readonly SilentPart[] {
    return [...this.#silent.values()];
  }

  /** Called when leadership begins or ends. */
  reset(): void {
    this.#silent = new Map();
    // The next tick then restarts the observation, as it does after a stall.
    this.#tickedAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Called on each tick while this node leads. */
  tick(nowMs: number): void {
    if (nowMs - this.#tickedAtMs > TICK_MS_MAX) this.#observingSinceMs = nowMs;
    this.#tickedAtMs = nowMs;
    const { all } = this.#options.members;
    const before = this.#memberSinceMs;
    this.#memberSinceMs = new Map(all.map((node) => [node, before.get(node) ?? nowMs]));
    const silent = new Map<string, Silence>();
    for (const node of all) {
      for (const part of ['consensus', 'storage'] as const) {
        if (part === 'consensus' && node === this.#options.node) continue;
        const name = `${part} ${node}`;
        const silence = this.#checkSilence({ node, part }, this.#silent.get(name), nowMs);
        if (silence !== undefined) silent.set(name, silence);
      }
    }
    this.#silent = silent;
  }

  /**
   * Returns the current silence of a process, or undefined if it is not silent. `reported` is the
   * result of the previous tick. Sends a notice when a silence begins, and when a newer message
   * ends it.
   */
  #checkSilence(
    memberProcess: SilentPart,
    reported: Silence | undefined,
    nowMs: number,
  ): Silence | undefined {
    const lastSeenMs =
      this.#options.lastMessageAtMs(memberProcess.part, memberProcess.node) ??
      Number.NEGATIVE_INFINITY;
    if (reported !== undefined) {
      const isStillSilent = lastSeenMs <= reported.sinceMs;
      if (isStillSilent) return reported;
      this.#options.onNotice({
        kind: 'heard-again',
        ...memberProcess,
        silentMs: nowMs - reported.sinceMs,
      });
    }
    const memberSinceMs = this.#memberSinceMs.get(memberProcess.node) ?? nowMs;
    const sinceMs = Math.max(lastSeenMs, this.#observingSinceMs, memberSinceMs);
    const silentMs = nowMs - sinceMs;
    if (silentMs <= TIMEOUTS_MS[memberProcess.part]) return undefined;
    this.#options.onNotice({ kind: 'silent', ...memberProcess, silentMs });
    return { ...memberProcess, sinceMs };
  }
}
