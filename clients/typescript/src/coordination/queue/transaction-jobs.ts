/**
 * The calls of a transaction on the jobs of queues. Those on one id take effect in the order in which
 * they were made, and see the transaction's own writes.
 *
 * A scan adds no check to the commit. The key of the id and that of the job do, and every change of
 * the job changes one of them.
 */
import type { TransactionOperation } from '../../gen/operations.ts';
import { putOperation } from '../../keys/atomic.ts';
import { Entry } from '../../model/entry.ts';
import type { Snapshot } from '../snapshot.ts';
import type { Layout } from './layout.ts';
import { falseIfDenied, type FoundJob, foundJobOf, scanForJobs } from './lookup.ts';
import { type AddedJob, isGeneratedId, mayBeGeneratedId, type NewJob } from './new-job.ts';

/** What the key in `ids/` says. */
type IdState =
  { readonly kind: 'free' | 'remembered' } | { readonly kind: 'taken'; readonly hint: string };

type Read = (key: string) => Promise<Entry | undefined>;

export class TransactionJobs {
  readonly #snapshot: Snapshot;
  readonly #writes: Map<string, TransactionOperation>;
  /** The last call on each id, by its key. It rejects if any call on that id has failed. */
  readonly #lastCalls = new Map<string, Promise<unknown>>();
  readonly #checkedRead: Read = (key) => this.#snapshot.get(key);

  constructor(snapshot: Snapshot, writes: Map<string, TransactionOperation>) {
    this.#snapshot = snapshot;
    this.#writes = writes;
  }

  add(layout: Layout, { id, key, record, hasOwnId }: NewJob): Promise<AddedJob> {
    return this.#inOrder(layout, id, async () => {
      if (hasOwnId) {
        if (!(await this.#isFree(layout, id))) return { id, isNew: false };
        this.#write(layout.putOfId(id, key));
      }
      this.#write(putOperation(key, record));
      return { id, isNew: true };
    });
  }

  get<Data>(layout: Layout, id: string): Promise<FoundJob<Data> | undefined> {
    return this.#inOrder(layout, id, async () => {
      const state = await this.#stateOf(layout, id);
      if (state.kind === 'remembered') return { state: 'done', id };
      const entry = await this.#find(layout, id, state, this.#checkedRead);
      return entry && foundJobOf<Data>(layout, id, entry);
    });
  }

  remove(layout: Layout, id: string): Promise<boolean> {
    return this.#inOrder(layout, id, async () => {
      const state = await this.#stateOf(layout, id);
      const entry = await this.#find(layout, id, state, this.#checkedRead);
      if (entry !== undefined && !entry.key.startsWith(layout.waiting)) return false;
      if (entry !== undefined) this.#write({ type: 'delete', key: entry.key });
      if (state.kind === 'taken') this.#write({ type: 'delete', key: layout.ids + id });
      return entry !== undefined;
    });
  }

  /** Rejects if a call has failed, even if nobody has awaited it. */
  async finished(): Promise<void> {
    await Promise.all(this.#lastCalls.values());
  }

  #inOrder<Result>(layout: Layout, id: string, run: () => Promise<Result>): Promise<Result> {
    const call = this.#lastCalls.get(layout.ids + id)?.then(run) ?? run();
    this.#lastCalls.set(layout.ids + id, call);
    call.catch(() => undefined);
    return call;
  }

  /** An id whose job was deleted by hand is free. The job's key is not checked, since workers move it. */
  async #isFree(layout: Layout, id: string): Promise<boolean> {
    const state = await this.#stateOf(layout, id);
    if (state.kind === 'remembered') return false;
    // A job with a generated id has no key in `ids/`.
    if (state.kind === 'free' && !isGeneratedId(id)) return true;
    const read: Read = (key) => this.#snapshot.peek(key);
    const exists = async () => (await this.#find(layout, id, state, read)) !== undefined;
    if (state.kind === 'free') return !(await falseIfDenied(exists));
    return falseIfDenied(async () => !(await exists()));
  }

  async #stateOf(layout: Layout, id: string): Promise<IdState> {
    const key = layout.ids + id;
    const entry = await this.#read(key, this.#checkedRead);
    if (entry === undefined) return { kind: 'free' };
    const expires = entry.expiresAt !== undefined || Boolean(this.#writes.get(key)?.ttl_seconds);
    return expires ? { kind: 'remembered' } : { kind: 'taken', hint: entry.text() };
  }

  async #find(layout: Layout, id: string, state: IdState, read: Read): Promise<Entry | undefined> {
    if (state.kind === 'remembered') return undefined;
    const written = [...this.#writes.values()]
      .filter(({ type, key }) => type === 'put' && layout.idOf(key) === id)
      .map(({ key }) => key);
    const likely = layout.likelyKeysOf(id, state.kind === 'taken' ? state.hint : '');
    const entries = await Promise.all([...written, ...likely].map((key) => this.#read(key, read)));
    const entry = entries.find(Boolean);
    // Only a job with a generated id has no key in `ids/`.
    if (entry !== undefined || (state.kind === 'free' && !mayBeGeneratedId(id))) return entry;
    const listKeys = (prefix: string) => this.#snapshot.keys(prefix);
    const folders = [layout.running, layout.waiting];
    const key = (await scanForJobs(layout, new Set([id]), listKeys, folders)).get(id);
    return key === undefined ? undefined : this.#read(key, read);
  }

  async #read(key: string, read: Read): Promise<Entry | undefined> {
    const write = this.#writes.get(key);
    if (write === undefined) return read(key);
    return write.type === 'delete' ? undefined : new Entry(write);
  }

  #write(operation: TransactionOperation): void {
    this.#writes.set(operation.key, operation);
  }
}
