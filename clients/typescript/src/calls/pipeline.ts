/** The stages between a method and the transport, which all clients of one connection share. */
import type { Credentials } from '../http/credentials.ts';
import type { Transport } from '../http/transport.ts';
import { KvError } from '../model/errors.ts';
import { PendingCalls } from '../runtime/pending-calls.ts';
import { Slots } from '../runtime/slots.ts';
import { Batches } from './batches.ts';
import { CallOrder } from './call-order.ts';
import { LargeValues } from './large-values.ts';
import { MergedWrites } from './merged-writes.ts';
import { GET_BATCH_KIND, type GetItem, WRITE_BATCH_KIND, type WriteItem } from './single-keys.ts';

const LARGE_CONCURRENCY_MAX = 4;

export interface PutGuard {
  /** Throws to refuse a put to this key that names no lease. */
  checkPut(namespace: string, key: string): void;
}

export class Pipeline {
  readonly transport: Transport;
  readonly locks: PutGuard;
  /** Makes calls on the same key take effect in the order in which they were made. */
  readonly order: CallOrder;
  readonly mergedWrites: MergedWrites;
  /** The pending calls that `order` does not track. */
  readonly unorderedCalls = new PendingCalls();
  readonly gets: Batches<GetItem>;
  /** Transfers of large values queue here instead of in the store, which has limited room for them. */
  readonly #slots = new Slots(LARGE_CONCURRENCY_MAX);
  readonly #writes: Batches<WriteItem>;

  constructor(transport: Transport, locks: PutGuard) {
    this.transport = transport;
    this.locks = locks;
    this.order = new CallOrder(transport);
    this.mergedWrites = new MergedWrites(transport, this.order);
    this.#writes = new Batches(transport, WRITE_BATCH_KIND, this.#slots);
    this.gets = new Batches(transport, GET_BATCH_KIND, this.#slots);
  }

  get isIdle(): boolean {
    return this.order.isIdle && this.unorderedCalls.isEmpty;
  }

  /** Returns the reader of large values for the current caller. */
  largeValues(credentials: Credentials): LargeValues {
    return new LargeValues(this.transport, this.#slots, credentials.ofCaller());
  }

  /**
   * Sends a write, which the caller must already have queued through `order`. A write that has a
   * JSON form (`jsonFallback`) is retried in that form if a schema in the store rejects its value.
   */
  write(item: WriteItem, credentials: Credentials): Promise<unknown> {
    const { jsonFallback } = item;
    const written = this.#writes.run(item, credentials);
    if (jsonFallback === undefined) return written;
    return written.catch((thrown: unknown) => {
      if (!KvError.is(thrown, 'SCHEMA_VIOLATION')) throw thrown;
      return this.#writes.run(jsonFallback(), credentials);
    });
  }

  /** Resolves when the calls made until now have ended. */
  settled(): Promise<unknown> {
    return Promise.all([this.order.settled(), this.unorderedCalls.settled()]);
  }
}
