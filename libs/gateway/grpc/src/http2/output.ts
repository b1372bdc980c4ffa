/**
 * Collects what a connection sends. Frames are appended to one buffer, which is written when it is
 * full or at the end of the event-loop turn, so that many responses share one write.
 *
 * Buffers come from a pool. A buffer may be reused only when the socket no longer refers to it. A
 * `net.Socket` (or TLS over one) is done with the buffer if its write queue is empty when `write`
 * returns. Other streams may retain their chunks, so they always get a copy.
 */
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { assert } from '@kvstore/std';
import { FRAME_HEAD_BYTES } from './protocol.ts';

/** Must be large enough for the largest frame that is written. */
const BUFFER_BYTES = 64 * 1024;
const POOL_MAX = 64;
const pool: Buffer[] = [];
const NONE = Buffer.alloc(0);

export class Output {
  /** The buffer to write to after `reserve`. */
  bytes: Buffer = NONE;
  readonly socket: Duplex;
  readonly #canReuseBuffers: boolean;
  readonly #scheduleFlush: () => void;
  #length = 0;
  #blocked = false;

  /** `schedule` is called when the first byte is added after a flush. */
  constructor(socket: Duplex, schedule: () => void) {
    this.socket = socket;
    this.#canReuseBuffers = socket instanceof Socket;
    this.#scheduleFlush = schedule;
  }

  /** Whether the socket has asked to wait for 'drain'. */
  get isBlocked(): boolean {
    return this.#blocked;
  }

  /** Bytes that the kernel has not accepted yet. */
  get waitingBytes(): number {
    return this.#length + this.socket.writableLength;
  }

  /** Reserves `count` bytes, which the caller must write. Returns their position in `bytes`. */
  reserve(count: number): number {
    if (this.#length + count > this.bytes.length) this.#makeRoom(count);
    if (this.#length === 0) this.#scheduleFlush();
    const at = this.#length;
    this.#length += count;
    return at;
  }

  writeFrame(type: number, flags: number, streamId: number, payload: Uint8Array): void {
    const at = this.reserve(FRAME_HEAD_BYTES + payload.length);
    writeFrameHead(this.bytes, at, payload.length, type, flags, streamId);
    this.bytes.set(payload, at + FRAME_HEAD_BYTES);
  }

  /** Writes everything at once. */
  flush(): void {
    const length = this.#length;
    if (length === 0) return;
    const { bytes } = this;
    this.#length = 0;
    this.bytes = NONE;
    const socket = this.socket;
    if (!socket.writable) return recycle(bytes);
    // A socket that already has queued data will queue this chunk too. Give it a copy, because even
    // a short view would keep the whole buffer out of the pool.
    const copied = !this.#canReuseBuffers || socket.writableLength > 0;
    const chunk = bytes.subarray(0, length);
    const acceptsMore = socket.write(copied ? Buffer.from(chunk) : chunk);
    if (!acceptsMore) this.#blocked = true;
    const isBufferFree = copied || socket.writableLength === 0;
    if (isBufferFree) recycle(bytes);
  }

  onDrain(): void {
    this.#blocked = false;
  }

  #makeRoom(count: number): void {
    assert(count <= BUFFER_BYTES, 'a frame is larger than a buffer');
    this.flush();
    this.bytes = pool.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
  }
}

function recycle(bytes: Buffer): void {
  if (pool.length < POOL_MAX) pool.push(bytes);
}

export function writeFrameHead(
  bytes: Buffer,
  at: number,
  length: number,
  type: number,
  flags: number,
  streamId: number,
): void {
  bytes[at] = length >>> 16;
  bytes[at + 1] = length >>> 8;
  bytes[at + 2] = length;
  bytes[at + 3] = type;
  bytes[at + 4] = flags;
  bytes[at + 5] = streamId >>> 24;
  bytes[at + 6] = streamId >>> 16;
  bytes[at + 7] = streamId >>> 8;
  bytes[at + 8] = streamId;
}
