/**
 * Decompresses messages (gRPC, compression.md): gzip and deflate, with a limit on the decompressed
 * size.
 *
 * The decompressed size is not known in advance. So every message is first tried synchronously, up
 * to 64 KiB of output. A message that fits is "small". Large ones start over in the thread pool,
 * one after another for the whole server. This limits the working memory to twice the message size
 * limit, without blocking the event loop.
 *
 * Invariant: small and large messages have separate budgets of `heldBytesMax` each. The
 * decompressed messages that gRPC calls hold exceed a budget by at most one message. Further
 * messages wait in their compressed form, in one queue. From there even a small message goes to the
 * thread pool.
 */
import { gunzip, gunzipSync, inflate, inflateSync } from 'node:zlib';
import { assert } from '@kvstore/std';
import { StatusCode, type Status } from './status.ts';

/** A call with a compressed message. */
export interface CompressedCall {
  /** The value of `grpc-encoding`. */
  readonly coding: string | undefined;
  /** The compressed message. Undefined once the call has ended. */
  readonly compressed: Buffer | undefined;
  /**
   * Called once, possibly synchronously, unless the call has ended. A call that receives a buffer
   * must later invoke `Decompressor.release`.
   */
  onDecompressed(result: Buffer | Status): void;
}

export const ACCEPTED_CODINGS = { 'grpc-accept-encoding': 'identity,deflate,gzip' };

const SYNC_BYTES_MAX = 64 * 1024;
const CHUNK_BYTES = 128 * 1024;
const DECODERS = new Map([
  ['gzip', { decodeSync: gunzipSync, decodeAsync: gunzip }],
  ['deflate', { decodeSync: inflateSync, decodeAsync: inflate }],
]);
const EMPTY = Buffer.alloc(0);

export class Decompressor {
  readonly #bytesMax: number;
  readonly #heldBytesMax: number;
  /**
   * The decompressed bytes that calls still hold. Small and large messages are counted separately,
   * so that a small message can skip the queue while the budget for small ones has room.
   */
  readonly #heldBytes = { small: 0, large: 0 };
  readonly #waiting = new Set<CompressedCall>();
  #isRunning = false;

  constructor(bytesMax: number, heldBytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#heldBytesMax = heldBytesMax;
  }

  /** Decompresses the call's message synchronously if possible, and otherwise queues the call. */
  add(call: CompressedCall): void {
    const { compressed = EMPTY, coding } = call;
    const bytesMax = Math.min(SYNC_BYTES_MAX, this.#bytesMax);
    const result = decompressSync(compressed, coding, bytesMax);
    if (!this.#mustQueue(result)) return this.#deliver(call, result);
    // The result is discarded, so that a waiting call holds only its compressed message.
    this.#waiting.add(call);
    this.#startNext();
  }

  #mustQueue(syncResult: Buffer | Status): boolean {
    // A small message waits only if the budget for small messages is full.
    if (Buffer.isBuffer(syncResult)) {
      return syncResult.length > 0 && this.#heldBytes.small >= this.#heldBytesMax;
    }
    // A message above the synchronous limit may still be within the real limit.
    const exceedsSyncLimit = syncResult.code === StatusCode.resourceExhausted;
    return exceedsSyncLimit && SYNC_BYTES_MAX < this.#bytesMax;
  }

  /** Releases a call's memory. `bytes` is the size of its decompressed message, or 0 if it received none. */
  release(call: CompressedCall, bytes: number): void {
    this.#waiting.delete(call);
    this.#heldBytes[sizeClassOf(bytes)] -= bytes;
    this.#startNext();
  }

  #deliver(call: CompressedCall, result: Buffer | Status): void {
    if (Buffer.isBuffer(result)) this.#heldBytes[sizeClassOf(result.length)] += result.length;
    call.onDecompressed(result);
  }

  #startNext(): void {
    // A waiting message may be small or large, so both budgets must have room.
    const { small, large } = this.#heldBytes;
    if (this.#isRunning || Math.max(small, large) >= this.#heldBytesMax) return;
    const [call] = this.#waiting;
    if (call === undefined) return;
    this.#waiting.delete(call);
    this.#isRunning = true;
    this.#decompressInPool(call);
  }

  #decompressInPool(call: CompressedCall): void {
    const { compressed = EMPTY, coding = '' } = call;
    const decoder = DECODERS.get(coding);
    assert(decoder !== undefined, 'a queued call must have a known coding');
    const bounds = { maxOutputLength: this.#bytesMax, chunkSize: CHUNK_BYTES };
    decoder.decodeAsync(compressed, bounds, (error, bytes) => {
      if (call.compressed !== undefined) {
        this.#deliver(call, error === null ? bytes : refusalOf(error, this.#bytesMax));
      }
      this.#isRunning = false;
      this.#startNext();
    });
  }
}

function sizeClassOf(bytes: number): 'small' | 'large' {
  return bytes <= SYNC_BYTES_MAX ? 'small' : 'large';
}

/** Decompresses synchronously. For messages with a small limit. */
export function decompressSync(
  compressed: Buffer,
  coding: string | undefined,
  bytesMax: number,
): Buffer | Status {
  if (coding === undefined || coding === 'identity') return NO_CODING;
  const decoder = DECODERS.get(coding);
  if (decoder === undefined) return UNKNOWN_CODING;
  if (compressed.length === 0) return compressed;
  try {
    return decoder.decodeSync(compressed, { maxOutputLength: bytesMax });
  } catch (error) {
    return refusalOf(error as NodeJS.ErrnoException, bytesMax);
  }
}

const NO_CODING: Status = {
  code: StatusCode.internal,
  message: 'A message is marked as compressed, but grpc-encoding does not say how.',
};
const UNKNOWN_CODING: Status = {
  code: StatusCode.unimplemented,
  message: 'Only gzip and deflate compression are supported.',
  metadata: ACCEPTED_CODINGS,
};
const CORRUPT_MESSAGE: Status = {
  code: StatusCode.internal,
  message: 'The message cannot be decompressed: it does not match grpc-encoding, or is truncated.',
};

function refusalOf({ code }: NodeJS.ErrnoException, bytesMax: number): Status {
  if (code !== 'ERR_BUFFER_TOO_LARGE') return CORRUPT_MESSAGE;
  return {
    code: StatusCode.resourceExhausted,
    message: `The message has more than ${bytesMax} bytes once it is decompressed.`,
  };
}
