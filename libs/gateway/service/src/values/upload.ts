/**
 * Writes a value that is too large for one command. One command begins the upload, one stores each
 * chunk, and a final one makes the chunks the value of the key. Only the final command carries the
 * attributes and makes the authoritative check of the conditions. `upload` does all of this.
 * `stage` stops before the final command, for callers that make their own, such as a transaction.
 *
 * Chunks are stored only in order. One that overtakes its predecessor is ignored, and sent again.
 *
 * All uploads share a limit on the chunks in flight (`Slots`). A lone upload keeps several chunks
 * in flight. When there are many uploads, each has one chunk in flight while it reads the next from
 * its client.
 */
import {
  type Failure,
  failure,
  FailureException,
  isFailure,
  Limits,
  orThrow,
} from '@kvstore/contract';
import type { PutRequest, RequestStep } from '@kvstore/cluster-client';
import {
  CHUNK_BYTES_MAX,
  type Outcome,
  type PutOutcome,
  type UploadReference,
  type UploadOutcome,
  type WriteRequest,
} from '@kvstore/state-machine';
import { crashIfInvariant, crc32c } from '@kvstore/std';
import { valueTooLarge } from '../kv/kv-input.ts';
import type { Slots } from './slots.ts';

export type PutAttributes = Omit<PutRequest, 'value'>;

/** A chunk is sent again after these failures. That is safe even if the chunk was already stored. */
const TRANSIENT_CODES: ReadonlySet<Failure['code']> = new Set([
  'COMMIT_UNKNOWN',
  'DEADLINE_EXCEEDED',
  'NO_LEADER',
  'OVERLOADED',
  'UNAVAILABLE',
]);
const RETRY_MS = 20;
const UNKNOWN_SIZE = 0;
const EMPTY_VALUE = new Uint8Array(0);

type Write<Kind extends WriteRequest['kind']> = Extract<WriteRequest, { kind: Kind }> & RequestStep;

/** Sends the commands of a request that has been validated. */
export interface UploadSteps {
  /** Sends one of the commands that leave the key unchanged. */
  readonly stage: (
    command: Write<'upload-begin' | 'upload-chunk' | 'upload-discard'>,
    timeoutMs: number,
  ) => Promise<UploadOutcome | Failure>;
  readonly put: (
    command: Write<'put' | 'put-upload'>,
    timeoutMs: number,
  ) => Promise<PutOutcome | Failure>;
}

export interface UploadContext {
  readonly steps: UploadSteps;
  readonly slots: Pick<Slots, 'run'>;
  /** How many chunks of this upload may be in flight now, at least 1. */
  readonly chunksInFlightMax: () => number;
  /** Applies to each command separately. */
  readonly timeoutMs: number;
}

type UploadTarget = Pick<PutAttributes, 'namespace' | 'principal' | 'key' | 'conditions'> &
  RequestStep;

/** A value whose chunks are stored. */
export interface StagedUpload extends UploadReference {
  readonly kind: 'staged';
  readonly discard: () => void;
}

/** `parts` may have any size. `announcedBytes` is the size of the value, if it is known. */
export async function upload(
  context: UploadContext,
  attributes: PutAttributes,
  parts: AsyncIterable<Uint8Array>,
  announcedBytes: number | undefined,
): Promise<PutOutcome | Failure> {
  const { idempotencyKey } = attributes;
  // Conditions are checked early, so that a value is not uploaded in vain. A request with an
  // idempotency key skips the early check, because it may be the retry of a write that was already
  // applied. Such a retry must succeed, even though the first write may have made the conditions
  // false.
  const conditions = idempotencyKey === undefined ? attributes.conditions : [];
  const staged = await stage(context, { ...attributes, conditions }, parts, announcedBytes);
  if (isFailure(staged)) return staged;
  const { chunks, checksum, discard } = staged;
  const finalPut = {
    ...attributes,
    kind: 'put-upload',
    value: EMPTY_VALUE,
    chunks,
    checksum,
  } as const;
  // `isFollowUp` exempts a command from rate limits, so that an upload is not stopped halfway.
  const result = await context.steps.put({ ...finalPut, isFollowUp: true }, context.timeoutMs);
  if (shouldDiscardUploads(result, idempotencyKey)) discard();
  return result;
}

/** Whether to discard the uploads of a command, given its result. */
export function shouldDiscardUploads(
  result: Outcome | Failure,
  idempotencyKey: string | undefined,
): boolean {
  // A command whose outcome is unknown may still be applied, and then needs its chunks.
  if (isFailure(result)) return result.code !== 'COMMIT_UNKNOWN';
  // With an idempotency key, the success may be the remembered outcome of an earlier request. The
  // earlier request had its own upload, so the new upload would be unused. If the new upload was
  // used after all, discarding it has no effect.
  return idempotencyKey !== undefined;
}

/** Stores the chunks of a value. Throws `FailureException` on a failure after the upload has begun. */
export async function stage(
  { steps, slots, chunksInFlightMax, timeoutMs }: UploadContext,
  { namespace, principal, key, conditions, isFollowUp, partOf, isPack }: UploadTarget,
  parts: AsyncIterable<Uint8Array>,
  announcedBytes: number | undefined,
): Promise<StagedUpload | Failure> {
  // Follow-up commands are exempt from rate limits.
  const commonFields = { namespace, principal, idempotencyKey: undefined, isFollowUp: true };
  const beginCommand = {
    kind: 'upload-begin',
    ...commonFields,
    key,
    conditions,
    bytes: announcedBytes ?? UNKNOWN_SIZE,
  } as const;
  // Only this first command can be rate-limited, so it gets the caller's `RequestStep`.
  const begun = await steps.stage({ ...beginCommand, isFollowUp, partOf, isPack }, timeoutMs);
  if (isFailure(begun)) return begun;
  const { upload: uploadId } = begun;
  const discard = (): void => {
    // Best effort: if this fails, the chunks expire after an hour.
    steps
      .stage({ kind: 'upload-discard', ...commonFields, upload: uploadId }, timeoutMs)
      .catch(crashIfInvariant);
  };

  /** The results of the chunks in flight, oldest first. None of these promises rejects. */
  const inFlight: Promise<UploadOutcome | Failure>[] = [];
  // Waits until at most `inFlightMax` chunks are in flight. Throws if a chunk has failed.
  const drainTo = async (inFlightMax: number): Promise<void> => {
    while (inFlight.length > inFlightMax) orThrow(await inFlight.shift());
  };
  /** Once a chunk has failed for good, later ones cannot be stored, and fail without being sent. */
  let permanentFailure: Failure | undefined;
  /** Buffers are reused: they live so long that only a full garbage collection would free them. */
  const freeBuffers: Uint8Array[] = [];
  let checksum = 0;
  let chunkCount = 0;
  let totalBytes = 0;
  try {
    for await (const chunk of inChunks(parts, freeBuffers)) {
      totalBytes += chunk.length;
      if (totalBytes > Limits.valueBytesMax) throw new FailureException(valueTooLarge(undefined));
      checksum = crc32c(chunk, checksum);
      // Make room for this chunk.
      await drainTo(chunksInFlightMax() - 1);
      const chunkIndex = chunkCount;
      const command = {
        kind: 'upload-chunk',
        ...commonFields,
        upload: uploadId,
        n: chunkIndex,
        bytes: chunk,
      } as const;
      // The outcome's `chunks` is the number of chunks stored so far. A chunk that arrives before
      // its predecessor is ignored without a failure, and must be sent again.
      const isStored = ({ chunks }: UploadOutcome): boolean => chunks > chunkIndex;
      const send = async (leftMs: number): Promise<UploadOutcome | Failure> => {
        const result = permanentFailure ?? (await steps.stage(command, leftMs));
        if (isFailure(result) && !TRANSIENT_CODES.has(result.code)) permanentFailure = result;
        return result;
      };
      const sending = slots.run(() => sendWithRetries(send, isStored, timeoutMs));
      inFlight.push(sending.finally(() => freeBuffers.push(chunk)));
      chunkCount += 1;
    }
    await drainTo(0);
  } catch (error) {
    await Promise.all(inFlight);
    discard();
    throw error;
  }
  return {
    kind: 'staged',
    chunks: { upload: uploadId, count: chunkCount, bytes: totalBytes },
    checksum,
    discard,
  };
}

/** Sends a chunk until it is stored, fails permanently, or runs out of time. */
async function sendWithRetries(
  send: (leftMs: number) => Promise<UploadOutcome | Failure>,
  isStored: (outcome: UploadOutcome) => boolean,
  timeoutMs: number,
): Promise<UploadOutcome | Failure> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    const result = await send(Math.max(1, Math.ceil(endMs - performance.now())));
    if (!isFailure(result) && isStored(result)) return result;
    // Without a failure, the chunk was ignored because it overtook its predecessor.
    const failed = isFailure(result) ? result : undefined;
    if (failed !== undefined && !TRANSIENT_CODES.has(failed.code)) return failed;
    const pauseMs = failed?.retryAfterMs ?? RETRY_MS;
    if (performance.now() + pauseMs >= endMs) {
      // Report a timeout instead of an unknown outcome: even if this chunk was stored, the value
      // never becomes visible.
      return failed === undefined || failed.code === 'COMMIT_UNKNOWN' ? TIMED_OUT : failed;
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

const TIMED_OUT = failure(
  'DEADLINE_EXCEEDED',
  'A part of the value was not stored in time. Nothing was changed.',
);

/**
 * Regroups `parts` into chunks of the maximum size. The last one may be shorter. `freeBuffers` holds the
 * buffers of earlier chunks, which may be overwritten.
 */
async function* inChunks(
  parts: AsyncIterable<Uint8Array>,
  freeBuffers: Uint8Array[],
): AsyncGenerator<Uint8Array> {
  let chunk: Uint8Array = new Uint8Array(CHUNK_BYTES_MAX);
  let used = 0;
  for await (const part of parts) {
    for (let at = 0; at < part.length;) {
      const piece = part.subarray(at, at + CHUNK_BYTES_MAX - used);
      chunk.set(piece, used);
      used += piece.length;
      at += piece.length;
      if (used < CHUNK_BYTES_MAX) continue;
      yield chunk;
      chunk = freeBuffers.pop() ?? new Uint8Array(CHUNK_BYTES_MAX);
      used = 0;
    }
  }
  if (used > 0) yield chunk.subarray(0, used);
}
