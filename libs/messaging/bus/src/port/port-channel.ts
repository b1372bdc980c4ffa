/**
 * A channel between two threads of one process, over a MessagePort. Each end sends operations with
 * binary payloads, which arrive in order. One end owns a bus, which the other end uses through the
 * channel.
 *
 * All operations of one event loop turn travel in one message, whose buffer is transferred without
 * a copy. Each operation has these fields, where `u8+subject` is the subject preceded by its
 * length:
 *
 *   u8 kind · u32 id · u32 detail · u8+subject · u32+payload
 *
 * Invariant: at most `WAITING_BYTES_MAX` wait for the other thread. A MessagePort itself buffers
 * without limit, outside the heap. So each end counts the bytes that it has consumed, in memory
 * that both share. That memory also holds the status of the bus.
 */
import type { BusStatus } from '@kvstore/contract';
import {
  assert,
  type ByteParts,
  ByteReader,
  ByteWriter,
  encodeName,
  partsLength,
} from '@kvstore/std';
import { MessageChannel, type MessagePort } from 'node:worker_threads';

/** One end of a channel. Can be passed to a new thread, with `port` in its transfer list. */
export interface PortEnd {
  readonly port: MessagePort;
  readonly shared: SharedArrayBuffer;
  /** 0 or 1. */
  readonly side: number;
}

/** The channel does not interpret `kind`, `id` and `detail`. `PortOperation` defines their meaning. */
export interface Operation<Bytes = Uint8Array> {
  readonly kind: number;
  readonly id: number;
  readonly detail: number;
  readonly subject: string;
  readonly payload: Bytes;
}

const WAITING_BYTES_MAX = 64 * 1024 * 1024;
const HEADER_BYTES = 14;
/**
 * The shared memory has three Int32 slots. Slots 0 and 1 count the bytes that side 0 and side 1
 * have consumed. Slot 2 holds the status of the bus, as an index into `STATUSES`.
 */
const STATUS_SLOT = 2;
const STATUSES: readonly BusStatus[] = ['connected', 'disconnected', 'closed'];

export function openPort(): readonly [PortEnd, PortEnd] {
  const { port1, port2 } = new MessageChannel();
  const shared = new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT);
  return [
    { port: port1, shared, side: 0 },
    { port: port2, shared, side: 1 },
  ];
}

export class PortChannel {
  readonly #port: MessagePort;
  readonly #shared: Int32Array;
  readonly #side: number;
  readonly #onOperation: (operation: Operation) => void;
  #queue: Operation<ByteParts>[] = [];
  #queueBytes = 0;
  /** Total bytes sent. Wraps around at 32 bits, like the count of consumed bytes. */
  #sentBytes = 0;
  #isClosed = false;

  constructor({ port, shared, side }: PortEnd, onOperation: (operation: Operation) => void) {
    this.#port = port;
    this.#shared = new Int32Array(shared);
    this.#side = side;
    this.#onOperation = onOperation;
    port.on('message', (bytes: ArrayBuffer) => this.#onMessage(new Uint8Array(bytes)));
  }

  /** The status of the bus. The end that owns the bus sets it with `publishStatus`. */
  get status(): BusStatus {
    return STATUSES[Atomics.load(this.#shared, STATUS_SLOT)] as BusStatus;
  }

  publishStatus(status: BusStatus): void {
    Atomics.store(this.#shared, STATUS_SLOT, STATUSES.indexOf(status));
  }

  /**
   * Bytes that the other thread has not consumed, whether posted or still queued. `| 0` keeps the
   * difference correct when the counters wrap around.
   */
  get waitingBytes(): number {
    const otherSide = 1 - this.#side;
    const consumedBytes = Atomics.load(this.#shared, otherSide);
    const inTransitBytes = (this.#sentBytes - consumedBytes) | 0;
    return inTransitBytes + this.#queueBytes;
  }

  /** The payload must not change afterwards. Returns false if the channel is closed or full. */
  send(kind: number, id: number, detail: number, subject: string, payload: ByteParts): boolean {
    const bytes = HEADER_BYTES + subject.length + partsLength(payload);
    if (this.#isClosed || this.waitingBytes + bytes > WAITING_BYTES_MAX) return false;
    this.#queue.push({ kind, id, detail, subject, payload });
    this.#queueBytes += bytes;
    if (this.#queue.length === 1) process.nextTick(() => this.#flush());
    return true;
  }

  /** Operations that were already sent are still delivered. */
  close(): void {
    if (this.#isClosed) return;
    this.#flush();
    this.#isClosed = true;
    this.#port.close();
  }

  #flush(): void {
    if (this.#queue.length === 0 || this.#isClosed) return;
    // Do not use a pooled buffer: the transfer would take the whole slab with it.
    const writer = new ByteWriter(this.#queueBytes);
    for (const { kind, id, detail, subject, payload } of this.#queue) {
      writer.u8(kind).u32(id).u32(detail).bytes8(encodeName(subject)).parts32(payload);
    }
    assert(writer.length === this.#queueBytes, 'subjects must be ASCII');
    const buffer = writer.finish().buffer as ArrayBuffer;
    this.#sentBytes = (this.#sentBytes + this.#queueBytes) | 0;
    this.#queue = [];
    this.#queueBytes = 0;
    this.#port.postMessage(buffer, [buffer]);
  }

  #onMessage(bytes: Uint8Array): void {
    Atomics.add(this.#shared, this.#side, bytes.length);
    const reader = new ByteReader(bytes);
    while (reader.remaining > 0) {
      this.#onOperation({
        kind: reader.u8(),
        id: reader.u32(),
        detail: reader.u32(),
        subject: reader.name8(),
        payload: reader.bytes32(),
      });
    }
  }
}
