/**
 * Finds the oldest revision that was current within the last two minutes: the horizon of callers
 * without `kvstore:history`. The store keeps no index of times, so the horizon is found by bisecting
 * the changes, whose records have their time. That needs no memory of earlier revisions, and so
 * works alike in a gateway that has just started, in each thread, and at a standby.
 *
 * Like the store's own compaction, the horizon moves in steps of ten seconds. So a client has time
 * to continue at the revision that a refusal names, and all gateways name the same one.
 *
 * Invariants
 *   1. No value that was replaced more than two minutes ago is part of a revision from the horizon on.
 *   2. The horizon is never above the current revision.
 */
import { followUpOptions, type KvCluster } from '@kvstore/cluster-client';
import { type Failure, FailureException, isFailure, orThrow } from '@kvstore/contract';
import { type ChangePosition, HISTORY_AGE_MS_MIN, writtenAt } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { readCurrentPoint } from '../../kv/current-point.ts';
import { TimeLeft } from '../../operations/time-left.ts';

const STEP_MS = 10_000;
/** Requests share a search for this long after it began. */
const REUSE_MS = 1_000;
const TIMEOUT_MS = 5_000;
const ALL_KEYS = { namespace: '', from: new Uint8Array(0), to: undefined } as const;

interface Search {
  readonly result: Promise<Revision | Failure>;
  readonly monotonicMs: number;
  readonly logTimeMs: number;
}

export class HistoryHorizon {
  readonly #client: KvCluster;
  #search: Search | undefined;
  #lastFound = 0 as Revision;

  /** `client` must make no access checks. */
  constructor(client: KvCluster) {
    this.#client = client;
  }

  /** `seen` is a revision that the store is known to have reached. */
  oldest(seen: Revision): Promise<Revision | Failure> {
    const monotonicMs = performance.now();
    const { logTimeMs } = this.#client;
    const last = this.#search;
    if (last && Math.max(monotonicMs - last.monotonicMs, logTimeMs - last.logTimeMs) < REUSE_MS)
      return last.result;
    const result = this.#find(seen).catch((error: unknown) => {
      if (this.#search?.result === result) this.#search = undefined;
      if (error instanceof FailureException) return error.failure;
      throw error;
    });
    this.#search = { result, monotonicMs, logTimeMs };
    return result;
  }

  async #find(seen: Revision): Promise<Revision> {
    const time = new TimeLeft(TIMEOUT_MS);
    const point = await readCurrentPoint(this.#client, 'default', followUpOptions(seen), time.ms);
    // The time of the last entry stands still in an idle store. The gateway's estimate does not, but
    // is the machine's clock until a leader has answered.
    const nowMs = Math.max(point.logTime ?? 0, this.#client.logTimeMs);
    const cutoffMs = Math.ceil((nowMs + REUSE_MS) / STEP_MS) * STEP_MS - HISTORY_AGE_MS_MIN;
    let high: number = point.revision;
    // The last horizon is above the current revision only if the store was replaced.
    let low: number = this.#lastFound <= high ? this.#lastFound : 0;
    // Try the last horizon first, because it has usually not moved.
    for (let probe = low; low < high; probe = Math.floor((low + high) / 2)) {
      const next = await this.#nextChange(probe, point.revision, time);
      if (next === undefined || next.timeMs >= cutoffMs) high = probe;
      else low = next.revision;
    }
    this.#lastFound = low as Revision;
    return this.#lastFound;
  }

  /** The first revision after `after` that changed a key. All compacted revisions count as one. */
  async #nextChange(
    after: number,
    current: Revision,
    time: TimeLeft,
  ): Promise<{ readonly revision: number; readonly timeMs: number } | undefined> {
    let at: ChangePosition = { revision: (after + 1) as Revision, taken: 0 };
    // A page is empty if its revisions have only worked on an index.
    while (at.revision <= current) {
      const query = { kind: 'changes', ...ALL_KEYS, at, bytesMax: 0 } as const;
      const timeoutMs = Math.max(time.ms, 1);
      const answer = await this.#client.query(query, followUpOptions(current), timeoutMs);
      if (isFailure(answer) && answer.code === 'REVISION_COMPACTED')
        return { revision: Number(answer.extra?.['oldest']), timeMs: -Infinity };
      const { changes, next } = orThrow(answer).result;
      const record = changes[0]?.record;
      if (record !== undefined) return { revision: record.modRevision, timeMs: writtenAt(record) };
      at = next;
    }
    return undefined;
  }
}
