/**
 * Fetches the timings of each hop for traced writes: asks the leader and the storage how long they
 * spent on each entry. Writes never wait for these requests (ADR 24).
 *
 * Answered writes are collected for a period of `GATHER_MS`, up to a limit. They then wait one more
 * period, because the leader's reply with their log index often arrives after the outcome. Then one
 * request to each process covers them all.
 */
import {
  type ConsensusStatus,
  SenderRole,
  type StatusRequest,
  type StorageStatus,
  TIMES_ASKED_MAX,
} from '@kvstore/contract';
import type { Clock, NodeId, Timer, Timers } from '@kvstore/std';
import type { WriteRoute, WriteTiming } from './call-tracer.ts';

export interface WriteTimingsOptions {
  /** Resolves to undefined if the process did not answer in time. */
  readonly requestStatus: <Status>(
    role: SenderRole,
    node: NodeId,
    request: StatusRequest,
    timeoutMs: number,
  ) => Promise<Status | undefined>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly onFatal: (error: unknown) => void;
}

interface TracedWrite {
  /**
   * The write's leader, log index and home storage, filled in as the write proceeds. The leader and
   * the index may be added after the write is answered.
   */
  readonly route: WriteRoute;
  readonly queuedMs: number;
  readonly answeredMs: number;
  readonly report: (timing: WriteTiming) => void;
}

const GATHER_MS = 100;
const REQUEST_TIMEOUT_MS = 1_000;

export class WriteTimings {
  readonly #options: WriteTimingsOptions;
  #currentPeriodWrites: TracedWrite[] = [];
  #previousPeriodWrites: TracedWrite[] = [];
  #timer: Timer | undefined;

  constructor(options: WriteTimingsOptions) {
    this.#options = options;
  }

  /** Runs a write, and reports its timings later. */
  async trace<Result>(
    write: (route: WriteRoute) => Promise<Result>,
    report: (timing: WriteTiming) => void,
  ): Promise<Result> {
    const { clock } = this.#options;
    const route: WriteRoute = {};
    const queuedMs = clock.monotonicMs();
    const result = await write(route);
    const answered = { route, queuedMs, answeredMs: clock.monotonicMs(), report };
    // One request can ask about only so many entries. Further writes are reported with just their
    // local timings.
    if (this.#currentPeriodWrites.length < TIMES_ASKED_MAX)
      this.#currentPeriodWrites.push(answered);
    else report(localTimingOf(answered));
    this.#scheduleFetch();
    return result;
  }

  /** Reports the pending writes with only the locally known timings. */
  stop(): void {
    this.#timer?.cancel();
    for (const traced of [
      ...this.#previousPeriodWrites.splice(0),
      ...this.#currentPeriodWrites.splice(0),
    ])
      traced.report(localTimingOf(traced));
  }

  #scheduleFetch(): void {
    this.#timer ??= this.#options.timers.after(GATHER_MS, () => {
      const due = this.#previousPeriodWrites;
      this.#previousPeriodWrites = this.#currentPeriodWrites;
      this.#currentPeriodWrites = [];
      this.#timer = undefined;
      if (this.#previousPeriodWrites.length > 0) this.#scheduleFetch();
      this.#fetchAndReport(due).catch(this.#options.onFatal);
    });
  }

  async #fetchAndReport(writes: readonly TracedWrite[]): Promise<void> {
    const routes = writes.map(({ route }) => route);
    const [leaderStatuses, homeStatuses] = await Promise.all([
      this.#askAll<ConsensusStatus>(SenderRole.consensus, routes, (it) => it.committed?.leader),
      this.#askAll<StorageStatus>(SenderRole.storage, routes, (it) => it.home),
    ]);
    for (const traced of writes) {
      const { committed, home } = traced.route;
      const isThisEntry = ({ index }: { readonly index: number }): boolean =>
        index === committed?.index;
      const commit = leaderStatuses.get(committed?.leader)?.times?.find(isThisEntry);
      traced.report({
        ...localTimingOf(traced),
        commit,
        apply: homeStatuses.get(home)?.times?.find(isThisEntry),
      });
    }
  }

  /** Groups the routes by `nodeOf`, and asks each node once for the timings of its entries. */
  async #askAll<Status>(
    role: SenderRole,
    routes: readonly WriteRoute[],
    nodeOf: (route: WriteRoute) => NodeId | undefined,
  ): Promise<ReadonlyMap<NodeId | undefined, Status | undefined>> {
    const indexes = new Map<NodeId, Set<number>>();
    for (const route of routes) {
      const node = nodeOf(route);
      if (node === undefined || route.committed === undefined) continue;
      indexes.set(node, (indexes.get(node) ?? new Set<number>()).add(route.committed.index));
    }
    const answers = Array.from(indexes, async ([node, asked]) => {
      const request = { timesOf: [...asked] };
      return [
        node,
        await this.#options.requestStatus<Status>(role, node, request, REQUEST_TIMEOUT_MS),
      ] as const;
    });
    return new Map(await Promise.all(answers));
  }
}

function localTimingOf({ route, queuedMs, answeredMs }: TracedWrite): WriteTiming {
  return { ...route, queuedMs, answeredMs };
}
