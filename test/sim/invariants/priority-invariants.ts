/**
 * Priorities move leadership only to a voter that is preferred, and only after the current leader
 * has led for the whole hold time (I25). So leadership cannot flap, however the preferred voter
 * behaves. A leader with a full disk does not wait.
 */
import { priorityOf } from '@kvstore/raft';
import type { Sequencer } from '@kvstore/sequencer';
import type { NodeId, Term } from '@kvstore/std';
import type { Scheduler } from '../world/scheduler.ts';
import type { SimProcess } from '../world/sim-process.ts';
import type { Ledger } from './ledger.ts';

const TICK_MS = 100;
/** The rate of the fastest clock. */
const RATE_MAX = 1.1;

/** How long a transfer request may stay in effect, allowing for pauses of its process. */
const ASKED_MS = 10_000;

export class PriorityInvariants {
  readonly #ledger: Ledger;
  readonly #scheduler: Scheduler;
  readonly #holdMs: number;
  readonly #led = new Map<Term, { readonly sinceMs: number; readonly resignations: number }>();

  constructor(ledger: Ledger, scheduler: Scheduler, yieldTicks: number) {
    this.#ledger = ledger;
    this.#scheduler = scheduler;
    this.#holdMs = ((yieldTicks - 1) * TICK_MS) / RATE_MAX;
  }

  leads(sequencer: Sequencer, term: Term): void {
    if (this.#led.has(term)) return;
    const { resignations } = sequencer.counters;
    this.#led.set(term, { sinceMs: this.#scheduler.nowMs, resignations });
  }

  /** Called when the leader of a term asks another node to take over. */
  handsOver(process: SimProcess, sequencer: Sequencer, to: NodeId, term: Term): void {
    const from = process.machine as NodeId;
    const led = this.#led.get(term);
    if (led === undefined) return;
    const { configuration, counters } = sequencer;
    const isAsked = process.clock.monotonicMs() - process.membersAskedMs <= ASKED_MS;
    // A leader that is removed, or that resigns for lack of progress, may hand over to the best
    // candidate.
    const hasResigned = counters.resignations > led.resignations;
    if (isAsked || hasResigned || !configuration.voters.includes(from)) return;
    const { progress } = sequencer.status();
    if (progress.some(({ node, isDiskFull }) => node === from && isDiskFull)) return;
    const ledMs = this.#scheduler.nowMs - led.sinceMs;
    const isPreferred = priorityOf(configuration, to) > priorityOf(configuration, from);
    this.#ledger.expect('I25', isPreferred && ledMs >= this.#holdMs, () => {
      return `${from} hands term ${term} over to ${to}, ${isPreferred ? 'preferred' : 'not preferred'}, after ${ledMs} ms`;
    });
  }
}
