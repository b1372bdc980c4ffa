/**
 * Writes a value that is too large for one command: begin, chunk after chunk, and a last command that
 * makes them the value of the key. Only that one carries the attributes and decides the conditions.
 *
 * The chunks of all uploads take turns (`Slots`). A single upload has several on their way, so that it
 * does not wait for each. Of many uploads, each has one, and holds another one that it is reading.
 */
import { type Failure, failure, FailureException, Limits } from '@kvstore/contract';
import type { PutRequest, RequestStep } from '@kvstore/cluster-client';
import {
  CHUNK_BYTES_MAX,
  type Outcome,
  type PutOutcome,
  type Uploaded,
  type UploadOutcome,
  type WriteRequest,
} from '@kvstore/state-machine';
import { crc32c } from '@kvstore/std';
import { valueTooLarge } from '../kv/kv-input.ts';
import type { Slots } from './slots.ts';

export type PutAttributes = Omit<PutRequest, 'value'>;

/** Failures after which the same chunk is sent again: it can be there already. */
const PASSING: ReadonlySet<Failure['code']> = new Set([
  'COMMIT_UNKNOWN',
  'DEADLINE_EXCEEDED',
  'NO_LEADER',
  'OVERLOADED',
  'UNAVAILABLE',
]);
const PAUSE_MS = 20;
const NOTHING = new Uint8Array(0);

type Write<Kind extends WriteRequest['kind']> = Extract<WriteRequest, { kind: Kind }> & RequestStep;

/** Writes a command that was checked. */
export interface Steps {
  readonly stage: (
    command: Write<'upload-begin' | 'upload-chunk' | 'upload-discard'>,
    timeoutMs: number,
  ) => Promise<UploadOutcome | Failure>;
  readonly put: (
    command: Write<'put' | 'put-upload'>,
    timeoutMs: number,
  ) => Promise<PutOutcome | Failure>;
}

export interface Uploading {
  readonly steps: Steps;
  readonly slots: Slots;
  /** How many chunks of this upload may be on their way now, at least 1. */
  readonly window: () => number;
  /** For each step: a chunk, and the last command. */
  readonly timeoutMs: number;
}

/** A value whose chunks are stored. */
export interface Staged extends Uploaded {
  readonly kind: 'staged';
  readonly discard: () => void;
}

/** `parts` may have any size. `announced` is the size of the value, if it is known. */
export async function upload(
  uploading: Uploading,
  put: PutAttributes,
  parts: AsyncIterable<Uint8Array>,
  announced: number | undefined,
): Promise<PutOutcome | Failure> {
  const { idempotencyKey } = put;
  // Why none with an idempotency key: the request may be applied already, and then succeeds again.
  const conditions = idempotencyKey === undefined ? put.conditions : [];
  const staged = await stage(uploading, { ...put, conditions }, parts, announced);
  if (staged.kind === 'failure') return staged;
  const { chunks, checksum, discard } = staged;
  const last = { ...put, kind: 'put-upload', value: NOTHING, chunks, checksum } as const;
  const done = await uploading.steps.put({ ...last, isFollowUp: true }, uploading.timeoutMs);
  if (mayBeUnused(done, idempotencyKey)) discard();
  return done;
}

/** Whether the uploads of a command that has ended so are to be discarded. */
export function mayBeUnused(done: Outcome | Failure, idempotencyKey: string | undefined): boolean {
  // Why also after a success with an idempotency key: it can be that of an earlier upload.
  return done.kind === 'failure' ? done.code !== 'COMMIT_UNKNOWN' : idempotencyKey !== undefined;
}

/** Stores the chunks of a value. Throws `FailureException` if that fails after it has begun. */
export async function stage(
  { steps, slots, window, timeoutMs }: Uploading,
  {
    namespace,
    principal,
    key,
    conditions,
    isFollowUp,
  }: Pick<PutAttributes, 'namespace' | 'principal' | 'key' | 'conditions'> & RequestStep,
  parts: AsyncIterable<Uint8Array>,
  announced: number | undefined,
): Promise<Staged | Failure> {
  const write = { namespace, principal, idempotencyKey: undefined, isFollowUp: true };
  const begin = { kind: 'upload-begin', ...write, key, conditions, bytes: announced ?? 0 } as const;
  const begun = await steps.stage({ ...begin, isFollowUp }, timeoutMs);
  if (begun.kind === 'failure') return begun;
  const { upload: id } = begun;
  const discard = (): void => {
    // Nothing waits for it. Without it the chunks end after an hour.
    void steps.stage({ kind: 'upload-discard', ...write, upload: id }, timeoutMs);
  };

  /** In their order. None of these promises rejects. */
  const sent: Promise<UploadOutcome | Failure>[] = [];
  const settle = async (leave: number): Promise<void> => {
    while (sent.length > leave) {
      const done = await sent.shift();
      if (done?.kind === 'failure') throw new FailureException(done);
    }
  };
  /** Of a chunk. Those after it can never be stored, and end with it too. */
  let refusal: Failure | undefined;
  /** Why reused: a chunk lives long enough that only a full garbage collection would free it. */
  const spare: Uint8Array[] = [];
  let checksum = 0;
  let [count, bytes] = [0, 0];
  try {
    for await (const chunk of inChunks(parts, spare)) {
      bytes += chunk.length;
      if (bytes > Limits.valueBytesMax) throw new FailureException(valueTooLarge(undefined));
      checksum = crc32c(chunk, checksum);
      await settle(window() - 1);
      const n = count;
      const command = { kind: 'upload-chunk', ...write, upload: id, n, bytes: chunk } as const;
      const isThere = ({ chunks }: UploadOutcome): boolean => chunks > n;
      const send = async (leftMs: number): Promise<UploadOutcome | Failure> => {
        const done = refusal ?? (await steps.stage(command, leftMs));
        if (done.kind === 'failure' && !PASSING.has(done.code)) refusal = done;
        return done;
      };
      const stored = slots.run(() => insist(send, isThere, timeoutMs));
      sent.push(stored.finally(() => spare.push(chunk)));
      count += 1;
    }
    await settle(0);
  } catch (error) {
    await Promise.all(sent);
    discard();
    throw error;
  }
  return { kind: 'staged', chunks: { upload: id, count, bytes }, checksum, discard };
}

/** Repeats a chunk until it is there, or the time is over. */
async function insist(
  send: (leftMs: number) => Promise<UploadOutcome | Failure>,
  isThere: (outcome: UploadOutcome) => boolean,
  timeoutMs: number,
): Promise<UploadOutcome | Failure> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    const done = await send(Math.max(1, Math.ceil(endMs - performance.now())));
    const isFailure = done.kind === 'failure';
    if (isFailure ? !PASSING.has(done.code) : isThere(done)) return done;
    const pauseMs = (isFailure ? done.retryAfterMs : undefined) ?? PAUSE_MS;
    if (performance.now() + pauseMs >= endMs) {
      // Why not COMMIT_UNKNOWN: a chunk may be stored, but nothing of the value is visible.
      return isFailure && done.code !== 'COMMIT_UNKNOWN' ? done : TOO_LATE;
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

const TOO_LATE = failure(
  'DEADLINE_EXCEEDED',
  'A part of the value was not stored in time. Nothing was changed.',
);

/**
 * Joins and cuts parts to chunks of the largest size. The last one may be shorter. `spare` has earlier
 * chunks that may be overwritten.
 */
async function* inChunks(
  parts: AsyncIterable<Uint8Array>,
  spare: Uint8Array[],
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
      chunk = spare.pop() ?? new Uint8Array(CHUNK_BYTES_MAX);
      used = 0;
    }
  }
  if (used > 0) yield chunk.subarray(0, used);
}
