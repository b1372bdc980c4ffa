/**
 * Runs on the leader, and reports when leadership will move to a member of higher priority, or why
 * it will not. Each state is reported once, after it has held for a moment. If a member's state
 * keeps changing, the pauses between its reports grow.
 */
import { type Configuration, priorityOf, type RaftStatus } from '@kvstore/raft';
import { backoffMs, type NodeId } from '@kvstore/std';
import type { SequencerNotice } from '../sequencer-report.ts';
import { predictSuccession, type YieldTime } from '../members/succession.ts';

/**
 * How long a state must hold before it is reported. Longer than a new leader takes to find out
 * which members are reachable.
 */
const SETTLED_MS = 500;
const REPORT_BACKOFF = { pauseMsMin: 10_000, pauseMsMax: 600_000 };

/**
 * A member's current state. `state` is 'leads' if the member will take over, and otherwise the
 * reason why it will not.
 */
interface ObservedState {
  readonly state: string;
  readonly sinceMs: number;
}

interface ReportedState {
  readonly state: string;
  readonly atMs: number;
  /** The number of earlier reports, which determines the backoff before the next one. */
  readonly earlierReports: number;
}

export class SuccessionMonitor {
  /** The timing settings from which `predictSuccession` predicts when the leader will yield to another member. */
  readonly #yieldTime: YieldTime;
  readonly #onNotice: ((notice: SequencerNotice) => void) | undefined;
  readonly #seen = new Map<NodeId, ObservedState>();
  readonly #reported = new Map<NodeId, ReportedState>();
  #configuration: Configuration | undefined;

  constructor(time: YieldTime, onNotice: ((notice: SequencerNotice) => void) | undefined) {
    this.#yieldTime = time;
    this.#onNotice = onNotice;
  }

  /** Called when this node becomes leader, and when the membership or a priority changes. */
  reset(): void {
    this.#configuration = undefined;
    this.#seen.clear();
    this.#reported.clear();
  }

  /** Called on each tick while this node leads, after the core's tick. */
  tick(status: RaftStatus, nowMs: number): void {
    const { configuration } = status.configuration;
    if (configuration !== this.#configuration) this.reset();
    this.#configuration = configuration;
    const predictions = predictSuccession(status, this.#yieldTime);
    for (const node of this.#seen.keys()) if (!predictions.has(node)) this.#seen.delete(node);
    for (const [node, prospect] of predictions) {
      const state = prospect.kind === 'leads' ? prospect.kind : prospect.by;
      const seen = this.#seen.get(node);
      if (seen?.state !== state) {
        this.#seen.set(node, { state, sinceMs: nowMs });
        continue;
      }
      if (!this.#isReportDue(node, seen, nowMs)) continue;
      this.#recordReport(node, state, nowMs);
      const priority = priorityOf(configuration, node);
      const own = priorityOf(configuration, status.leader as NodeId);
      // In both notices, `priority` is the member's priority and `own` is the leader's. `by` is the
      // reason why the member will not take over.
      if (prospect.kind === 'leads') {
        const { inMs } = prospect;
        this.#onNotice?.({ kind: 'leadership-goes', to: node, inMs, priority, own });
      } else {
        this.#onNotice?.({ kind: 'held-back', node, by: prospect.by, priority, own });
      }
    }
  }

  #isReportDue(node: NodeId, seen: ObservedState, nowMs: number): boolean {
    if (nowMs - seen.sinceMs < SETTLED_MS) return false;
    const reported = this.#reported.get(node);
    if (reported === undefined) return true;
    if (reported.state === seen.state) return false;
    return nowMs - reported.atMs >= backoffMs(REPORT_BACKOFF, reported.earlierReports);
  }

  #recordReport(node: NodeId, state: string, nowMs: number): void {
    const reported = this.#reported.get(node);
    const earlierReports = reported === undefined ? 0 : reported.earlierReports + 1;
    this.#reported.set(node, { state, atMs: nowMs, earlierReports });
  }
}
