/** Reads the keys and ranges of a transaction from one state, within one time limit. */
import {
  followUpOptions,
  type KvCluster,
  type KvEntry,
  LINEARIZABLE,
} from '@kvstore/cluster-client';
import { type Failure, failure, FailureException, orThrow } from '@kvstore/contract';
import {
  type Compare,
  comparedLength,
  countKey,
  emptySummary,
  keyAttributesQuery,
  type Outcome,
  OUTLINES_LEVEL,
  type RangeCondition,
  type RangeQuery,
  type RangeSummary,
  type ReadPoint,
  rejectedAsNotPrimary,
} from '@kvstore/state-machine';
import { QueryRun, rangePages } from '../operations/query-run.ts';
import { TimeLeft } from '../operations/time-left.ts';
import { readCurrentPoint } from './current-point.ts';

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
const HISTORY_DROPPED = failure(
  'UNAVAILABLE',
  'The history was dropped while the transaction read it. Try again.',
);
const CHUNK_DROPPED = failure('REVISION_COMPACTED', 'The history of a value was dropped.');
const OUT_OF_TIME = failure(
  'DEADLINE_EXCEEDED',
  'The time ran out before the keys of the transaction were read.',
);

/** Runs `read`, and again if the history of its snapshot is dropped. `client` must make no access checks. */
export async function fromSnapshot<Result>(
  client: KvCluster,
  namespace: string,
  timeoutMs: number,
  read: (reads: SnapshotReads) => Promise<Result>,
): Promise<Result | Failure> {
  const reads = new SnapshotReads(client, namespace, new TimeLeft(timeoutMs));
  for (let attempt = 0; attempt < SNAPSHOTS_MAX; attempt++) {
    try {
      return await read(reads);
    } catch (error) {
      if (!(error instanceof FailureException)) throw error;
      if (error.failure.code !== 'REVISION_COMPACTED') return error.failure;
    }
  }
  return HISTORY_DROPPED;
}

export async function mapInParts<Item, Result>(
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
export class SnapshotReads {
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

  /** The key without its value. `chunks.bytes` is the size of the value, if the store can tell. */
  async outline(key: Uint8Array, at: ReadPoint): Promise<KvEntry | undefined> {
    const give = this.#client.featureLevel >= OUTLINES_LEVEL ? 'outline' : 'attributes';
    const query = keyAttributesQuery(this.#namespace, key, at, give);
    const answer = await this.#client.query(query, followUpOptions(at.revision), this.#timeoutMs);
    return orThrow(answer).result.entries[0]?.record;
  }

  /** Only the time limit of the request bounds the keys that it reads. */
  summaries(ranges: readonly RangeCondition[], at: ReadPoint): Promise<RangeSummary[]> {
    return mapInParts(ranges, async (range) => {
      const run = new QueryRun(this.#client, followUpOptions(at.revision), this.#timeoutMs);
      const { key: from, end: to } = range;
      const query: RangeQuery = { ...KEYS_OF_RANGE, namespace: this.#namespace, from, to, at };
      const summary = emptySummary();
      for await (const { entries } of rangePages(run, query))
        for (const { modRevision } of entries) countKey(summary, range, modRevision);
      return summary;
    });
  }

  /** The value of an existing key, or as many chunks of a large one as decide the comparison. */
  async comparedValue(compare: Compare, { revision }: ReadPoint): Promise<Uint8Array | undefined> {
    const get = {
      namespace: this.#namespace,
      key: compare.key,
      atRevision: revision,
      ...followUpOptions(revision),
    };
    const found = orThrow(await this.#client.get(get, this.#timeoutMs));
    const entry = found.kind === 'found' ? found.entry : undefined;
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
