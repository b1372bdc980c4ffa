/**
 * Reads and writes values of any size. Up to 320 KiB, a value is one command and one record. A
 * larger one is written and read in chunks, so a gateway does not have to hold it all in memory.
 * Writing in chunks is an "upload". A transaction that is too large for one command also uploads
 * its values.
 *
 * Each thread reads at most four chunks at a time. The other limits are shared by a gateway's
 * threads. At most four chunks are written at a time (fewer while there are small writes). Further
 * chunks wait. At most 128 uploads and 256 reads of large values run at once. Further requests are
 * refused, and so are those beyond their caller's share. The caller of a read reserves its memory in the `AnswerBudget`.
 */
import { followUpOptions, type KvCluster, type KvEntry } from '@kvstore/cluster-client';
import {
  type Failure,
  failure,
  FailureException,
  isFailure,
  Limits,
  orThrow,
} from '@kvstore/contract';
import { type Outcome, type PutOutcome } from '@kvstore/state-machine';
import { crc32c, SharedCount } from '@kvstore/std';
import {
  LARGE_READS_MAX,
  type ShareHolder,
  UNCOUNTED,
  UPLOADS_MAX,
} from '../access/shares/shares.ts';
import type { TransactionRequest } from '../kv/check-write.ts';
import { valueTooLarge } from '../kv/kv-input.ts';
import { createChunkShare } from './chunk-share.ts';
import { putsToUpload, transactWithUploads } from './large-transaction.ts';
import { Slots } from './slots.ts';
import { type PutAttributes, type UploadSteps, upload, type UploadContext } from './upload.ts';
import { type IncomingValue, isChunked, type OutgoingValue, sizeOf } from './value-parts.ts';

/** More chunks in flight would delay other writes. */
export const CHUNKS_AT_ONCE = 4;
/** More than can be sent, so that the slots stay in use while some uploads begin or end. */
const CHUNKS_OFFERED = 2 * CHUNKS_AT_ONCE;
const RETRY_AFTER_MS = 1_000;

/** The bounds that the threads of a gateway share. */
export interface ValueBounds {
  readonly slots: UploadContext['slots'];
  readonly uploads: SharedCount;
  readonly reads: SharedCount;
}

/** The part of a gateway's `Values` for one caller. */
interface CallerPart {
  readonly holder: ShareHolder;
  readonly readSlots: Slots;
}

export class Values {
  readonly #client: KvCluster;
  readonly #writeSlots: ValueBounds['slots'];
  readonly #readSlots: Slots;
  readonly #holder: ShareHolder | undefined;
  readonly #uploadCount: SharedCount;
  readonly #readCount: SharedCount;

  constructor(client: KvCluster, shared?: ValueBounds, part?: CallerPart) {
    this.#client = client;
    this.#holder = part?.holder;
    this.#readSlots = part?.readSlots ?? new Slots(CHUNKS_AT_ONCE);
    this.#uploadCount = shared?.uploads ?? new SharedCount();
    this.#readCount = shared?.reads ?? new SharedCount();
    this.#writeSlots =
      shared?.slots ??
      new Slots(CHUNKS_AT_ONCE, { share: createChunkShare(client, CHUNKS_AT_ONCE) });
  }

  /** Returns `Values` with the same limits, which also keep to the share of one caller. */
  within(holder: ShareHolder): Values {
    const bounds = { slots: this.#writeSlots, uploads: this.#uploadCount, reads: this.#readCount };
    return new Values(this.#client, bounds, { holder, readSlots: this.#readSlots });
  }

  /** The number of large values being written. */
  get activeUploads(): number {
    return this.#uploadCount.value;
  }

  /** The number of large values being read. */
  get activeReads(): number {
    return this.#readCount.value;
  }

  /**
   * Writes a value as one command or, if it is large, as an upload. `bytes` is the announced size,
   * if any. `steps` sends the commands to the store.
   */
  async put(
    attributes: PutAttributes,
    { bytes, parts }: IncomingValue,
    steps: UploadSteps,
    timeoutMs: number,
  ): Promise<PutOutcome | Failure> {
    if (bytes !== undefined && bytes > Limits.valueBytesMax) return valueTooLarge(bytes);
    const rest = parts[Symbol.asyncIterator]();
    try {
      const leadingParts: Uint8Array[] = [];
      // Buffer the start of the value, to find out whether it fits in one command. Skip that if the
      // value is announced as large, so that the store can refuse the upload before any of it is
      // read.
      const isAnnouncedLarge = bytes !== undefined && bytes > Limits.inlineBytesMax;
      const fitsOneCommand = !isAnnouncedLarge && (await bufferUpToInlineLimit(rest, leadingParts));
      if (fitsOneCommand) {
        const [firstPart = new Uint8Array(0), ...laterParts] = leadingParts;
        const value = laterParts.length === 0 ? firstPart : Buffer.concat(leadingParts);
        return await steps.put({ ...attributes, value }, timeoutMs);
      }
      return await this.#upload(
        attributes,
        { bytes, parts: prepended(leadingParts, rest) },
        steps,
        timeoutMs,
      );
    } catch (error) {
      if (error instanceof FailureException) return error.failure;
      throw error;
    } finally {
      // Close the source. An upload that is refused at its start never reads the source, and would
      // leave it open.
      await rest.return?.();
    }
  }

  #upload(
    attributes: PutAttributes,
    { bytes, parts }: IncomingValue,
    steps: UploadSteps,
    timeoutMs: number,
  ): Promise<PutOutcome | Failure> {
    return this.#runUpload(steps, timeoutMs, (uploadContext) =>
      upload(uploadContext, attributes, parts, bytes),
    );
  }

  /**
   * Runs a transaction that is too large for one command, by uploading values of its puts first.
   * `send` receives the rewritten transaction, which refers to the uploads.
   */
  async transact<Request extends TransactionRequest, Done extends Outcome>(
    request: Request,
    steps: UploadSteps,
    send: (request: Request) => Promise<Done | Failure>,
    timeoutMs: number,
  ): Promise<Done | Failure> {
    const puts = putsToUpload(request);
    if (isFailure(puts)) return puts;
    return this.#runUpload(steps, timeoutMs, (uploadContext) =>
      transactWithUploads(uploadContext, request, puts, send),
    );
  }

  async #runUpload<Done>(
    steps: UploadSteps,
    timeoutMs: number,
    work: (uploadContext: UploadContext) => Promise<Done>,
  ): Promise<Done | Failure> {
    const holding = this.#holder?.hold('uploads') ?? UNCOUNTED;
    if (isFailure(holding)) return holding;
    try {
      const uploadCount = this.#uploadCount.add(1);
      if (uploadCount > UPLOADS_MAX) return tooMany('large values are being written');
      // The running uploads divide `CHUNKS_OFFERED` among them, with at least one chunk in flight
      // each. Further chunks would only wait for a slot, and hold memory meanwhile.
      const chunksPerUpload = (): number =>
        Math.min(CHUNKS_AT_ONCE, Math.max(1, Math.floor(CHUNKS_OFFERED / this.activeUploads)));
      return await work({
        steps,
        slots: this.#writeSlots,
        chunksInFlightMax: chunksPerUpload,
        timeoutMs,
      });
    } finally {
      this.#uploadCount.add(-1);
      holding.release();
    }
  }

  /**
   * Streams the value of an entry. Its chunks are kept for as long as the entry is in the history.
   * The first part is read before this method returns, so most failures occur while the caller can
   * still send an error response.
   */
  async read(entry: KvEntry, timeoutMs: number): Promise<OutgoingValue | Failure> {
    const parts = this.#readParts(entry, timeoutMs);
    try {
      const firstResult = await parts.next();
      return {
        kind: 'value',
        bytes: sizeOf(entry),
        parts: prepended(firstResult.done === true ? [] : [firstResult.value], parts),
      };
    } catch (error) {
      if (error instanceof FailureException) return error.failure;
      throw error;
    }
  }

  async *#readParts(entry: KvEntry, timeoutMs: number): AsyncGenerator<Uint8Array> {
    const { value, chunks, checksum, modRevision: minRevision } = entry;
    if (chunks === undefined) {
      yield value;
      return;
    }
    const holding = orThrow(this.#holder?.hold('reads of large values') ?? UNCOUNTED);
    try {
      const readCount = this.#readCount.add(1);
      if (readCount > LARGE_READS_MAX)
        throw new FailureException(tooMany('large values are being read'));
      const options = followUpOptions(minRevision);
      let runningCrc = 0;
      for (let n = 0; n < chunks.count; n++) {
        const query = { kind: 'chunk', upload: chunks.upload, n } as const;
        const answer = orThrow(
          await this.#readSlots.run(() => this.#client.query(query, options, timeoutMs)),
        );
        const { chunk } = answer.result;
        if (chunk === undefined) throw new FailureException(compactedFailure());
        runningCrc = crc32c(chunk, runningCrc);
        // Verify before yielding the last chunk, so that no client receives a whole damaged value.
        if (n === chunks.count - 1 && runningCrc !== checksum)
          throw new FailureException(checksumFailure());
        yield chunk;
      }
    } finally {
      this.#readCount.add(-1);
      holding.release();
    }
  }

  /** The value in one piece. The caller has reserved its memory. */
  async readWhole(entry: KvEntry, timeoutMs: number): Promise<Uint8Array | Failure> {
    if (!isChunked(entry)) return entry.value;
    const value = new Uint8Array(sizeOf(entry));
    let at = 0;
    try {
      for await (const part of this.#readParts(entry, timeoutMs)) {
        value.set(part, at);
        at += part.length;
      }
      return value;
    } catch (error) {
      if (error instanceof FailureException) return error.failure;
      throw error;
    }
  }
}

/** Moves parts to `into` until they exceed the inline limit. Returns whether the value ended before that. */
async function bufferUpToInlineLimit(
  parts: AsyncIterator<Uint8Array>,
  into: Uint8Array[],
): Promise<boolean> {
  let bytes = 0;
  for (let next = await parts.next(); next.done !== true; next = await parts.next()) {
    into.push(next.value);
    bytes += next.value.length;
    if (bytes > Limits.inlineBytesMax) return false;
  }
  return true;
}

/**
 * Yields the parts in `leadingParts`, and then those of `rest`. Empties `leadingParts` as it goes, so that
 * consumed parts can be freed.
 */
async function* prepended(
  leadingParts: Uint8Array[],
  rest: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  try {
    for (let part = leadingParts.shift(); part !== undefined; part = leadingParts.shift())
      yield part;
    for (let next = await rest.next(); next.done !== true; next = await rest.next())
      yield next.value;
  } finally {
    await rest.return?.();
  }
}

function tooMany(what: string): Failure {
  return failure('OVERLOADED', `Too many ${what}.`, { retryAfterMs: RETRY_AFTER_MS });
}

function compactedFailure(): Failure {
  return failure('REVISION_COMPACTED', 'The value was replaced, and its history was dropped.');
}

function checksumFailure(): Failure {
  return failure('INTERNAL', 'The stored value does not match its checksum.');
}
