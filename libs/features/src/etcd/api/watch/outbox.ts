/**
 * All that waits to be sent on one watch stream, in one queue. It reads what events lack (the previous entry, and values
 * that are stored in chunks), a batch at a time.
 *
 * Invariants
 *   1. Responses leave in the order in which they were added. So progress never overtakes an event.
 *   2. An event that should have a previous entry is never sent without it: its watch fails instead.
 *   3. A revision is within one response, unless its watch allows fragments.
 *   4. Revisions from before the creation of a watch share a response if they arrive together, up to the size of a fragment.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KvEntry } from '@kvstore/cluster-client';
import {
  errorRow,
  type Failure,
  failure,
  FailureException,
  isFailure,
  orThrow,
} from '@kvstore/contract';
import type { Change } from '@kvstore/state-machine';
import type { CreateRequest, StreamOutput, StreamResponse, WatchEvent } from './watch-messages.ts';
import type { WatchSource } from './watch-source.ts';

export interface Recipient extends Pick<CreateRequest, 'id' | 'withPrevious' | 'allowsFragments'> {
  /** The revision of the store when the watch was created. */
  readonly createdAt: number;
  /** The events of a failed watch are dropped. */
  readonly hasFailed: boolean;
}

export interface OutboxOwner<To extends Recipient> {
  /** Called when there is room again after `addEvents` returned false. */
  hasRoom(): void;
  /** An event of `revision` cannot be sent. Must set `hasFailed`, and returns what to send in its place. */
  failed(to: To, why: Failure, revision: number): StreamResponse | undefined;
  /** Called with an unexpected exception. */
  threw(error: unknown): void;
}

export interface OutboxLimits {
  /** How many previous entries are read concurrently. Each may have 320 KiB. */
  readonly batchEvents: number;
  /** The size limit of the queue, counting `EVENT_BYTES` for each event besides its key and value. */
  readonly waitingBytes: number;
  readonly fragmentBytes: number;
  readonly responseBytes: number;
}

/** Events of one revision: all of them, or a slice. */
interface Events<To> {
  readonly to: To;
  readonly revision: number;
  readonly changes: readonly Change[];
  readonly isLast: boolean;
  readonly bytes: number;
}

/** Whole revisions of one watch. */
interface Gathered<To> {
  readonly to: To;
  readonly events: WatchEvent[];
  revision: number;
  bytes: number;
}

type Item<To> = Events<To> | { readonly to: To | undefined; readonly response: StreamResponse };

const EVENT_BYTES = 256;
const ATTEMPTS_MAX = 10;
const PAUSE_MS = 200;

export class Outbox<To extends Recipient> {
  readonly #source: WatchSource;
  readonly #output: StreamOutput;
  readonly #owner: OutboxOwner<To>;
  readonly #limits: OutboxLimits;
  #items: Item<To>[] = [];
  #bytes = 0;
  /** Events of a revision whose response is not complete yet. */
  #begun: WatchEvent[] = [];
  #begunBytes = 0;
  /** Past revisions that share a response. They are sent before anything else, and at the latest when the queue is empty. */
  #gathered: Gathered<To> | undefined;
  /** Set while the output is full. */
  #room: PromiseWithResolvers<void> | undefined;
  #isSending = false;
  #isClosed = false;

  constructor(
    source: WatchSource,
    output: StreamOutput,
    owner: OutboxOwner<To>,
    limits: OutboxLimits,
  ) {
    this.#source = source;
    this.#output = output;
    this.#owner = owner;
    this.#limits = limits;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#limits.waitingBytes;
  }

  /** Whether everything was sent, and the output has room. */
  get isIdle(): boolean {
    return !this.#isSending && this.#room === undefined;
  }

  /** Queues a response. It is dropped if the watch `to` fails first. */
  add(response: StreamResponse, to?: To): void {
    if (this.isIdle) return this.#send(response);
    this.#enqueue({ to, response });
  }

  /** If this returns false, add no more events until `hasRoom` is called. */
  addEvents(to: To, revision: number, changes: readonly Change[]): boolean {
    const { batchEvents, fragmentBytes } = this.#limits;
    const isComplete = changes.every((change) => !lacksPrevious(to, change) && !hasChunks(change));
    const isLive = revision > to.createdAt;
    if (this.isIdle && isLive && isComplete && bytesOf(changes) <= fragmentBytes) {
      const events = changes.map(({ key, record }) => ({ key, record, previous: undefined }));
      this.#send({ id: to.id, revision, events });
      return true;
    }
    for (let at = 0; at < changes.length; at += batchEvents) {
      const slice = changes.slice(at, at + batchEvents);
      const isLast = at + batchEvents >= changes.length;
      this.#enqueue({ to, revision, changes: slice, isLast, bytes: bytesOf(slice) });
    }
    return !this.isFull;
  }

  /** The output has room again. */
  resume(): void {
    this.#room?.resolve();
    this.#room = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#items = [];
    this.resume();
  }

  #enqueue(item: Item<To>): void {
    if (this.#isClosed) return;
    this.#items.push(item);
    this.#bytes += 'response' in item ? EVENT_BYTES : item.bytes;
    if (this.#isSending) return;
    this.#isSending = true;
    // Why later: the revisions that arrive in this turn are one batch.
    Promise.resolve()
      .then(() => this.#sendAll())
      .catch((error: unknown) => this.#owner.threw(error));
  }

  async #sendAll(): Promise<void> {
    while (this.#items.length > 0) {
      const batch = this.#takeBatch();
      const previous = await Promise.all(batch.map((item) => this.#readPrevious(item)));
      for (const [at, item] of batch.entries()) {
        if (this.#room !== undefined) await this.#room.promise;
        if (this.#gathered !== undefined && !joins(item, this.#gathered)) await this.#flush();
        if (this.#isClosed) return;
        this.#bytes -= 'response' in item ? EVENT_BYTES : item.bytes;
        if (item.to?.hasFailed === true) continue;
        if ('response' in item) this.#send(item.response);
        else await this.#sendEvents(item, previous[at] ?? []);
      }
      if (this.#items.length === 0) await this.#flush();
      if (this.#bytes <= this.#limits.waitingBytes / 2) this.#owner.hasRoom();
    }
    this.#isSending = false;
  }

  #takeBatch(): Item<To>[] {
    let events = 0;
    const end = this.#items.findIndex((item) => {
      events += 'response' in item ? 1 : item.changes.length;
      return events > this.#limits.batchEvents;
    });
    return this.#items.splice(0, end < 0 ? this.#items.length : end);
  }

  async #readPrevious(item: Item<To>): Promise<(KvEntry | Failure | undefined)[]> {
    if ('response' in item || item.to.hasFailed) return [];
    const read = async (change: Change): Promise<KvEntry | Failure | undefined> => {
      if (!lacksPrevious(item.to, change)) return undefined;
      const found = await this.#retried(() => this.#source.previous(change));
      if (found.kind === 'not-found') return historyGone();
      return found.kind === 'found' ? found.entry : found;
    };
    return Promise.all(item.changes.map(read));
  }

  async #sendEvents(
    { to, revision, changes, isLast }: Events<To>,
    previous: readonly (KvEntry | Failure | undefined)[],
  ): Promise<void> {
    const { fragmentBytes, responseBytes } = this.#limits;
    try {
      for (const [at, change] of changes.entries()) {
        const event = await this.#eventOf(change, previous[at]);
        const bytes = bytesOf([event]) + (event.previous?.value.length ?? 0);
        const isOver = this.#begun.length > 0 && this.#begunBytes + bytes > fragmentBytes;
        if (to.allowsFragments && isOver) {
          await this.#flush();
          this.#send({ id: to.id, revision, events: this.#takeBegun(), isFragment: true });
          await this.#room?.promise;
        }
        if (this.#isClosed) return;
        this.#begun.push(event);
        this.#begunBytes += bytes;
        if (this.#begunBytes > responseBytes) throw new FailureException(tooLarge(responseBytes));
      }
      if (!isLast) return;
      if (revision <= to.createdAt) await this.#gather(to, revision);
      else this.#send({ id: to.id, revision, events: this.#takeBegun() });
    } catch (error) {
      if (!(error instanceof FailureException)) throw error;
      this.#takeBegun();
      await this.#flush();
      const response = this.#owner.failed(to, error.failure, revision);
      if (response !== undefined) this.#send(response);
    }
  }

  async #gather(to: To, revision: number): Promise<void> {
    const bytes = this.#begunBytes;
    if ((this.#gathered?.bytes ?? 0) + bytes > this.#limits.fragmentBytes) await this.#flush();
    const gathered = (this.#gathered ??= { to, events: [], revision, bytes: 0 });
    for (const event of this.#takeBegun()) gathered.events.push(event);
    gathered.revision = revision;
    gathered.bytes += bytes;
  }

  /** Sends what is gathered, and waits until the output has room again. */
  async #flush(): Promise<void> {
    if (this.#gathered === undefined) return;
    const { to, revision, events } = this.#gathered;
    this.#gathered = undefined;
    this.#send({ id: to.id, revision, events });
    await this.#room?.promise;
  }

  /** Throws `FailureException`. */
  async #eventOf({ key, record }: Change, before?: KvEntry | Failure): Promise<WatchEvent> {
    if (isFailure(before)) throw new FailureException(before);
    return {
      key,
      record: record.kind === 'value' && record.chunks ? await this.#whole(record) : record,
      previous: before?.chunks === undefined ? before : await this.#whole(before),
    };
  }

  async #whole<Entry extends KvEntry>(entry: Entry): Promise<Entry> {
    const value = orThrow(await this.#retried(() => this.#source.value(entry)));
    return { ...entry, value };
  }

  async #retried<Result extends object>(
    read: () => Promise<Result | Failure>,
  ): Promise<Result | Failure> {
    for (let attempt = 1; ; attempt++) {
      const result = await read();
      const isTransient = isFailure(result) && errorRow(result.code).retryable;
      if (!isTransient || attempt === ATTEMPTS_MAX || this.#isClosed) return result;
      await sleep(PAUSE_MS);
    }
  }

  #takeBegun(): WatchEvent[] {
    const events = this.#begun;
    this.#begun = [];
    this.#begunBytes = 0;
    return events;
  }

  #send(response: StreamResponse): void {
    if (!this.#isClosed && !this.#output.send(response)) this.#room = Promise.withResolvers();
  }
}

function joins<To extends Recipient>(item: Item<To>, { to }: Gathered<To>): boolean {
  return 'changes' in item && item.to === to && item.revision <= to.createdAt;
}

function lacksPrevious({ withPrevious }: Recipient, { record }: Change): boolean {
  return withPrevious && (record.kind === 'tombstone' || record.version > 1);
}

function hasChunks({ record }: Change): boolean {
  return record.kind === 'value' && record.chunks !== undefined;
}

function bytesOf(changes: readonly Pick<Change, 'key' | 'record'>[]): number {
  let bytes = 0;
  for (const { key, record } of changes) {
    bytes += EVENT_BYTES + key.length + (record.kind === 'value' ? record.value.length : 0);
  }
  return bytes;
}

function historyGone(): Failure {
  return failure('REVISION_COMPACTED', 'The previous value of a key is not stored any more.');
}

function tooLarge(bytesMax: number): Failure {
  const detail = `The events of one revision have more than ${bytesMax} bytes. Watch with fragment, or without prev_kv.`;
  return failure('VALUE_TOO_LARGE', detail);
}
