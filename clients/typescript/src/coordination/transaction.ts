/** One run of the function of `kv.transact`: its reads, its buffered writes and its commit. */
import type { Compare, TransactionOperation } from '../gen/operations.ts';
import { kindOfType } from '../gen/value-kind.ts';
import {
  checkNoOptions,
  type ContentOptions,
  type Held,
  holdingComparison,
  putOperation,
} from '../keys/atomic.ts';
import { asJsonIfMisread, refuseMisreading } from '../keys/misread-text.ts';
import { checkName, describeValue, invalid } from '../model/checks.ts';
import { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import { keepDigits, type StoredNumber, trackDigits } from '../model/json-digits.ts';
import type { CallOptions } from '../model/options.ts';
import type { HostClient } from './host.ts';
import type { Footprint } from './key-turns.ts';
import { copyOfData } from './queue/job-data.ts';
import { Layout } from './queue/layout.ts';
import type { FoundJob } from './queue/lookup.ts';
import { type AddedJob, type AddOptions, newJob } from './queue/new-job.ts';
import { TransactionJobs } from './queue/transaction-jobs.ts';
import type { Snapshot } from './snapshot.ts';

/** The result of `kv.queue(name)`. */
export interface QueueRef<Data> {
  readonly folder: string;
  readonly namespaceName: string;
  add(data: Data): Promise<AddedJob>;
}

export interface Transaction {
  /**
   * Reads from the snapshot, or returns what this transaction has written, with revision 0. The
   * commit checks that a key of the snapshot is unchanged, or still absent.
   */
  get<Value = unknown>(key: string): Promise<Entry<Value> | undefined>;
  put(key: string, value: unknown, options?: ContentOptions): void;
  delete(key: string): void;
  /** Adds a job with the commit. Await it only if you need the result. */
  enqueue<Data>(
    queue: QueueRef<Data>,
    data: NoInfer<Data>,
    options?: AddOptions,
  ): Promise<AddedJob>;
  /** Like `queue.get`. The commit checks that the job is unchanged. */
  getJob<Data>(queue: QueueRef<Data>, id: string): Promise<FoundJob<Data> | undefined>;
  /** Like `queue.remove`, with the commit. A later `enqueue` can take the id, which moves the job. */
  removeJob<Data>(queue: QueueRef<Data>, id: string): Promise<boolean>;
  /** Makes the commit fail with `LEASE_NOT_FOUND` unless this lock or leadership is still held. */
  holding(lock: Held): void;
}

export class BufferedTransaction implements Transaction {
  readonly #kv: HostClient;
  readonly #snapshot: Snapshot;
  /** Only the last write of a key counts. */
  readonly #writes = new Map<string, TransactionOperation>();
  readonly #fences: Compare[] = [];
  readonly #jobs: TransactionJobs;
  /** The entries that this run reads as JSON, only to compare: see `misread-text.ts`. */
  readonly #asJson: ReadonlyMap<string, Entry> | undefined;
  /** The entries that `get` has read from the snapshot. */
  readonly #entries = new Map<string, Entry>();
  /** The numbers of those entries that keep their digits in any key. */
  #numbers: readonly StoredNumber[] = [];
  #hasEnded = false;

  constructor(kv: HostClient, snapshot: Snapshot, asJson?: ReadonlyMap<string, Entry>) {
    this.#asJson = asJson;
    this.#kv = kv;
    this.#snapshot = snapshot;
    this.#jobs = new TransactionJobs(snapshot, this.#writes);
  }

  async get<Value>(key: string): Promise<Entry<Value> | undefined> {
    this.#checkOpen();
    checkName(key, 'the key');
    const write = this.#writes.get(key);
    if (write === undefined) return (await this.#read(key)) as Entry<Value> | undefined;
    if (write.type === 'delete') return undefined;
    return new Entry({ ...write, namespace: this.#kv.namespaceName });
  }

  put(key: string, value: unknown, options?: ContentOptions): void {
    this.#checkOpen();
    const put = this.#withKeptDigits(putOperation(key, value, options), value);
    const earlier = this.#writes.get(key);
    if (put.keep_ttl !== true || earlier === undefined) return this.write(put);
    // The store never sees the earlier write, whose expiry is the one to keep.
    const { keep_ttl = false, ttl_seconds, lease } = earlier;
    this.write({ ...put, keep_ttl, ...(ttl_seconds && { ttl_seconds }), ...(lease && { lease }) });
  }

  delete(key: string, options?: unknown): void {
    this.#checkOpen();
    checkNoOptions(options);
    checkName(key, 'the key');
    this.write({ type: 'delete', key });
  }

  enqueue<Data>(queue: QueueRef<Data>, data: Data, options: AddOptions = {}): Promise<AddedJob> {
    const layout = this.#layoutOf(queue, 'enqueue');
    return this.#jobs.add(layout, newJob(layout, copyOfData(data), options));
  }

  getJob<Data>(queue: QueueRef<Data>, id: string): Promise<FoundJob<Data> | undefined> {
    checkName(id, 'the id');
    return this.#jobs.get(this.#layoutOf(queue, 'getJob'), id);
  }

  removeJob<Data>(queue: QueueRef<Data>, id: string): Promise<boolean> {
    checkName(id, 'the id');
    return this.#jobs.remove(this.#layoutOf(queue, 'removeJob'), id);
  }

  holding(lock: Held): void {
    this.#checkOpen();
    this.fence(holdingComparison(lock, this.#kv.namespaceName));
  }

  /** Requires that a key still has its `create_revision`. No retry can make that true again. */
  fence(comparison: Compare): void {
    this.#fences.push(comparison);
  }

  write(operation: TransactionOperation): void {
    this.#writes.set(operation.key, operation);
  }

  end(): void {
    this.#hasEnded = true;
  }

  /** Returns, as JSON, the texts that the function may have taken for that. */
  misreadEntries(): ReadonlyMap<string, Entry> {
    const misread = new Map<string, Entry>();
    for (const [key, entry] of this.#entries) {
      const asJson = entry.kind !== 'json' && asJsonIfMisread(entry, this.#writtenValue(key));
      if (asJson) misread.set(key, asJson);
    }
    return misread;
  }

  /** `trial` is the run that has read `misreadEntries`. */
  refuseMisreadings(trial: BufferedTransaction): void {
    for (const key of trial.#asJson?.keys() ?? []) {
      const entry = this.#entries.get(key) as Entry;
      refuseMisreading(entry, this.#writtenValue(key), trial.#writtenValue(key));
    }
  }

  /** Waits for all reads. Returns undefined if there is nothing to commit. */
  async footprint(): Promise<Footprint | undefined> {
    await this.#jobs.finished();
    const reads = Array.from(await this.#snapshot.checks(), ({ key }) => key);
    if (this.#writes.size + this.#fences.length === 0) return undefined;
    return { reads, writes: [...this.#writes.keys()] };
  }

  /** Follows `footprint`. Returns the revision of the commit, or undefined after a conflict. */
  async commit(options: CallOptions, message?: string): Promise<number | undefined> {
    const checks = await this.#snapshot.checks();
    const fences = this.#fences;
    const unchanged = checks.map(({ key, revision }): Compare => ({
      key,
      target: 'mod_revision',
      number: revision,
    }));
    const request = {
      compare: [...fences, ...unchanged],
      success: [...this.#writes.values()],
      failure: fences.map(({ key }) => ({ type: 'get', key }) as const),
      ...(message && { message }),
    };
    const reply = await this.#kv.call('Transaction', request, options);
    const { succeeded, revision = 0, results } = reply;
    if (succeeded === true) return revision;
    const lost = fences.find(({ number }, i) => results?.[i]?.entry?.create_revision !== number);
    if (lost === undefined) return undefined;
    throw new KvError(
      'LEASE_NOT_FOUND',
      `nothing was changed: ${describeValue(lost.key)} is no longer held`,
    );
  }

  async #read(key: string): Promise<Entry | undefined> {
    const entry = await this.#snapshot.get(key);
    if (entry === undefined) return undefined;
    const numbers = this.#entries.get(key) === entry ? [] : trackDigits(entry);
    if (numbers.length > 0) this.#numbers = [...this.#numbers, ...numbers];
    this.#entries.set(key, entry);
    return this.#asJson?.get(key) ?? entry;
  }

  #withKeptDigits(put: TransactionOperation, value: unknown): TransactionOperation {
    const { key, value: json = '', encoding, content_type: type = '' } = put;
    if (encoding === 'base64' || kindOfType(type) !== 'json') return put;
    const entry = this.#entries.get(key);
    return {
      ...put,
      value: keepDigits(value, json, entry?.hasValue ? entry.text() : '', this.#numbers),
    };
  }

  /** Returns undefined unless the key is put. */
  #writtenValue(key: string): unknown {
    const write = this.#writes.get(key);
    return write?.type === 'put' && write.encoding !== 'base64'
      ? new Entry(write).value
      : undefined;
  }

  #layoutOf<Data>(queue: QueueRef<Data>, method: string): Layout {
    this.#checkOpen();
    if (typeof queue?.folder === 'string' && queue.namespaceName === this.#kv.namespaceName)
      return new Layout(queue.folder);
    throw invalid(`${method} needs a queue of kv.queue(name) in the namespace of the transaction`);
  }

  #checkOpen(): void {
    if (this.#hasEnded)
      throw invalid('the transaction has ended: await all its work within its function');
  }
}
