/**
 * Sends the outcomes of applied entries. Each gateway chooses one storage, its "home", to send it
 * the outcomes of its writes. A live entry comes with "routes", which name the gateway and the home
 * of each batch.
 *
 * A pulled entry has no routes, so its outcomes are kept in case the live message still arrives.
 * This matters most for session registrations. A gateway can query the missed outcome of an
 * ordinary batch, but after a missed registration it would have to register again.
 */
import {
  type BatchOutcomeBytes,
  type Bus,
  type FrameCodec,
  Limits,
  type LogEntry,
  type OutcomeRoute,
  OUTCOMES,
  OutcomeStatus,
  type Subjects,
} from '@kvstore/contract';
import { type NodeId, term } from '@kvstore/std';
import type { Applied } from './applier.ts';

interface HomeOutcomesOptions {
  readonly node: NodeId;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
}

/** Only the latest entries are kept, because a live message lags by just a few entries. */
const KEPT_MAX = 16;

export class HomeOutcomes {
  readonly #options: HomeOutcomesOptions;
  #kept: readonly { readonly entry: LogEntry; readonly applied: Applied }[] = [];

  constructor(options: HomeOutcomesOptions) {
    this.#options = options;
  }

  send(routes: readonly OutcomeRoute[], applied: Applied): void {
    const { node, bus, frames, subjects } = this.#options;
    if (!routes.some(({ home }) => home === node)) return;
    for (const outcomes of messagesOf(node, routes, applied)) {
      // A storage has no Raft term, so its frames carry term 0.
      const frame = frames.wrap(OUTCOMES, term(0), outcomes);
      bus.publish(subjects.gatewayOutcomes(outcomes.gateway), frame);
    }
  }

  keep(entry: LogEntry, applied: Applied): void {
    if (applied.batches.length === 0) return;
    this.#kept = [...this.#kept.slice(1 - KEPT_MAX), { entry, applied }];
  }

  /** Sends the outcomes of this entry if they are kept, and forgets them. */
  sendKept({ index, chain }: LogEntry, routes: readonly OutcomeRoute[]): void {
    const found = this.#kept.find(({ entry }) => entry.index === index && entry.chain === chain);
    if (found === undefined) return;
    this.#kept = this.#kept.filter((each) => each !== found);
    this.send(routes, found.applied);
  }

  forgetKept(): void {
    this.#kept = [];
  }
}

interface OutcomesMessage {
  readonly gateway: string;
  readonly session: number;
  readonly batches: BatchOutcomeBytes[];
}

/**
 * Returns the messages to send: one per gateway and session, or more if the outcomes are large.
 * `routes[i]` names the gateway and the home of batch i. The outcome of one batch always fits a
 * frame.
 */
function messagesOf(
  home: NodeId,
  routes: readonly OutcomeRoute[],
  { batches, result }: Applied,
): readonly OutcomesMessage[] {
  const messages: (OutcomesMessage & { bytes: number })[] = [];
  for (const [batchIndex, route] of routes.entries()) {
    const batch = batches[batchIndex];
    const bytes = result.encoded[batchIndex];
    if (route.home !== home || batch === undefined || bytes === undefined) continue;
    const { gateway } = route;
    const { session, batchNo } = batch;
    let last = messages.findLast((each) => each.session === session && each.gateway === gateway);
    if (last === undefined || last.bytes + bytes.length > Limits.batchBytesMax) {
      last = { gateway, session, batches: [], bytes: 0 };
      messages.push(last);
    }
    last.batches.push({ batchNo, status: OutcomeStatus.decided, bytes });
    last.bytes += bytes.length;
  }
  return messages;
}
