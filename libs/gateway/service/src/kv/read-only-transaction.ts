/**
 * Decides a transaction without writes from one snapshot, instead of through the log. So a caller
 * who may only read cannot make the log and the backups grow.
 *
 * A linearizable query gives the snapshot: a revision and a log time. Every key is then read at
 * that revision, and counts as missing if it had expired by that time. The outcome is the one that
 * the state machine would give there, except that it holds no records, and that expired keys are
 * left for the store to remove. The idempotency key is not needed: a repeated read does no harm.
 *
 * Invariants
 *   1. All comparisons and gets see one state, which was current at some time during the call.
 *   2. The store was a primary before and after the snapshot was taken. Any other store may lag,
 *      and refuses the transaction, as its state machine would.
 */
import {
  followUpOptions,
  type KvCluster,
  type KvEntry,
  LINEARIZABLE,
  type WriteResult,
} from '@kvstore/cluster-client';
import { failure, FailureException, orThrow } from '@kvstore/contract';
import {
  type Compare,
  comparedLength,
  comparisonHolds,
  type FailedCompare,
  failureOfRange,
  type OperationResult,
  type Outcome,
  type RangeCondition,
  type RangeQuery,
  type RangeSummary,
  type ReadPoint,
  rejectedAsNotPrimary,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { QueryRun, rangePages } from '../operations/query-run.ts';
import { TimeLeft } from '../operations/time-left.ts';
import { existsAt, readCurrentPoint } from './current-point.ts';

export type Transaction = Extract<WriteRequest, { readonly kind: 'transaction' }>;

/** Each read may return a whole value, which is dropped as soon as it has been compared. */
const READ_CONCURRENCY = 16;
/** An administrator may drop the history of a snapshot while it is read. */
const SNAPSHOTS_MAX = 3;
const NO_BYTES = new Uint8Array(0);
const KEYS_OF_RANGE = {
  kind: 'range',
  prefix: NO_BYTES,
  reverse: false,
  give: 'keys',
  delimiter: undefined,
  limit: 10_000,
  bytesMax: 64 * 1024,
  resumeAt: undefined,
} as const;
const MISSING = { modRevision: 0 as Revision, version: 0 };
const HISTORY_DROPPED = failure(
  'UNAVAILABLE',
  'The history was dropped while the transaction read it. Try again.',
);
const CHUNK_DROPPED = failure('REVISION_COMPACTED', 'The history of a value was dropped.');
const OUT_OF_TIME = failure(
  'DEADLINE_EXCEEDED',
  'The time ran out before the keys of the transaction were read.',
);

export function isReadOnlyTransaction(request: WriteRequest): request is Transaction {
  if (request.kind !== 'transaction') return false;
  return [request.success, request.failure].every((branch) =>
    branch.every(({ kind }) => kind === 'get'),
  );
}

/** `client` must make no access checks, because a comparison needs no permission to list. */
export async function decideFromSnapshot(
  client: KvCluster,
  request: Transaction,
  timeoutMs: number,
): Promise<WriteResult> {
  const reads = new SnapshotReads(client, request.namespace, new TimeLeft(timeoutMs));
  for (let attempt = 0; attempt < SNAPSHOTS_MAX; attempt++) {
    try {
      return { kind: 'decided', outcome: await decide(reads, request) };
    } catch (error) {
      if (!(error instanceof FailureException)) throw error;
      if (error.failure.code !== 'REVISION_COMPACTED') return error.failure;
    }
  }
  return HISTORY_DROPPED;
}

async function decide(reads: SnapshotReads, request: Transaction): Promise<Outcome> {
  const earlyRefusal = await reads.refusalByRole();
  if (earlyRefusal !== undefined) return earlyRefusal;
  const at = await reads.currentPoint();
  const lateRefusal = await reads.refusalByRole();
  if (lateRefusal !== undefined) return lateRefusal;
  const { ranges = [] } = request;
  const failedRanges: FailedCompare[] = [];
  for (const [place, range] of ranges.entries()) {
    const failed = failureOfRange(range, place, await reads.summary(range, at), at.revision);
    if (failed !== undefined) failedRanges.push(failed);
  }
  const verdicts = await mapInParts(
    request.compares,
    async (compare, index): Promise<FailedCompare[]> => {
      const entry = await reads.entry(compare.key, at);
      const value = await reads.comparedValue(compare, entry, at);
      if (comparisonHolds(compare, entry, () => value)) return [];
      const { modRevision, version } = entry ?? MISSING;
      return [{ place: ranges.length + index, modRevision, version }];
    },
  );
  const failed = [...failedRanges, ...verdicts.flat()];
  const succeeded = failed.length === 0;
  const gets = succeeded ? request.success : request.failure;
  const results = await mapInParts(gets, async ({ key }): Promise<OperationResult> => {
    const { modRevision } = (await reads.entry(key, at)) ?? MISSING;
    // The handler reads the value again, within the memory for answers.
    return { kind: 'got', modRevision, record: undefined };
  });
  return { kind: 'transaction', revision: at.revision, succeeded, failed, results };
}

async function mapInParts<Item, Result>(
  items: readonly Item[],
  map: (item: Item, index: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let start = 0; start < items.length; start += READ_CONCURRENCY) {
    const part = items.slice(start, start + READ_CONCURRENCY);
    results.push(...(await Promise.all(part.map((item, n) => map(item, start + n)))));
  }
  return results;
}

/** Each method throws `FailureException`. */
class SnapshotReads {
  readonly #client: KvCluster;
  readonly #namespace: string;
  readonly #time: TimeLeft;

  constructor(client: KvCluster, namespace: string, time: TimeLeft) {
    this.#client = client;
    this.#namespace = namespace;
    this.#time = time;
  }

  async refusalByRole(): Promise<Outcome | undefined> {
    const answer = await this.#client.query({ kind: 'mirror' }, LINEARIZABLE, this.#timeoutMs);
    const { result, revision } = orThrow(answer);
    return result.role === 'primary' ? undefined : rejectedAsNotPrimary(revision, result.role);
  }

  currentPoint(): Promise<ReadPoint> {
    return readCurrentPoint(this.#client, this.#namespace, LINEARIZABLE, this.#timeoutMs);
  }

  async entry(key: Uint8Array, at: ReadPoint): Promise<KvEntry | undefined> {
    const { revision } = at;
    // At revision 0 nothing has been written yet.
    if (revision === 0) return undefined;
    const namespace = this.#namespace;
    const request = { namespace, key, atRevision: revision, ...followUpOptions(revision) };
    const found = orThrow(await this.#client.get(request, this.#timeoutMs));
    return found.kind !== 'not-found' && existsAt(found.entry, at) ? found.entry : undefined;
  }

  /** Only the time limit of the request bounds the keys that it reads. */
  async summary({ key: from, end: to }: RangeCondition, at: ReadPoint): Promise<RangeSummary> {
    const run = new QueryRun(this.#client, followUpOptions(at.revision), this.#timeoutMs);
    const query: RangeQuery = { ...KEYS_OF_RANGE, namespace: this.#namespace, from, to, at };
    let count = 0;
    let newest = 0 as Revision;
    for await (const { entries } of rangePages(run, query)) {
      count += entries.length;
      for (const { modRevision } of entries) newest = Math.max(newest, modRevision) as Revision;
    }
    return { count, newest };
  }

  /** The value, or as many chunks of a large one as decide the comparison. */
  async comparedValue(
    compare: Compare,
    entry: KvEntry | undefined,
    { revision }: ReadPoint,
  ): Promise<Uint8Array | undefined> {
    if (entry?.chunks === undefined) return entry?.value;
    const { upload, count } = entry.chunks;
    let value: Uint8Array = NO_BYTES;
    for (let n = 0; n < count && value.length < comparedLength(compare); n++) {
      const query = { kind: 'chunk', upload, n } as const;
      const answer = await this.#client.query(query, followUpOptions(revision), this.#timeoutMs);
      const { chunk } = orThrow(answer).result;
      if (chunk === undefined) throw new FailureException(CHUNK_DROPPED);
      value = Buffer.concat([value, chunk]);
    }
    return value;
  }

  get #timeoutMs(): number {
    const { ms } = this.#time;
    if (ms < 1) throw new FailureException(OUT_OF_TIME);
    return ms;
  }
}
