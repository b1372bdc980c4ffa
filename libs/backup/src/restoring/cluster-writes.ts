/** Single steps of a restore in a cluster. Answers that are no success are `BackupError`. */
import { type KvClient, LINEARIZABLE } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import {
  CHUNK_BYTES_MAX,
  type Chunks,
  type Outcome,
  type Query,
  RejectCode,
  type ResultOf,
  type RetainedOutcome,
  type WriteRequest,
} from '@kvstore/state-machine';
import { crc32c, type Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';

export interface ClusterCalls extends Pick<KvClient, 'write' | 'query' | 'get'> {
  /** CONDITION_FAILED: the cluster has keys. */
  advanceRevision(to: Revision, timeoutMs: number): Promise<RetainedOutcome | Failure>;
}

type OutcomeKind = Outcome['kind'];
type Decided<Kind extends OutcomeKind> = Extract<Outcome, { kind: Kind }>;

/** The principal of these writes, in histories. */
const PRINCIPAL = 'restore';
const TIMEOUT_MS = 10_000;
const CHUNKS_AT_ONCE = 4;
/** A chunked value is uploaded again when its upload has ended meanwhile. */
const PASSING: readonly RejectCode[] = [RejectCode.uploadNotFound, RejectCode.uploadsFull];

export const ORIGIN = { principal: PRINCIPAL, idempotencyKey: undefined } as const;

export async function write<Kind extends OutcomeKind>(
  client: ClusterCalls,
  request: WriteRequest,
  kind: Kind,
): Promise<Decided<Kind>> {
  return expected(await decide(client, request), kind);
}

/** Undefined: a condition of the request does not hold. */
export async function writeIf<Kind extends OutcomeKind>(
  client: ClusterCalls,
  request: WriteRequest,
  kind: Kind,
): Promise<Decided<Kind> | undefined> {
  const outcome = await decide(client, request);
  const isUnmet = outcome.kind === 'rejected' && outcome.code === RejectCode.conditionFailed;
  return isUnmet ? undefined : expected(outcome, kind);
}

async function decide(client: ClusterCalls, request: WriteRequest): Promise<Outcome> {
  const done = await client.write(request, TIMEOUT_MS);
  if (done.kind === 'failure') throw unavailable(done);
  return done.outcome;
}

function expected<Kind extends OutcomeKind>(outcome: Outcome, kind: Kind): Decided<Kind> {
  if (outcome.kind === kind) return outcome as Decided<Kind>;
  const why = outcome.kind === 'rejected' ? outcome.detail : `it answers with ${outcome.kind}`;
  if (outcome.kind === 'rejected' && PASSING.includes(outcome.code)) {
    throw new BackupError('NO_SOURCE', why, 'Restore again.');
  }
  throw new BackupError(
    'REFUSED',
    `the cluster refuses a write of the restore: ${why}`,
    'Check that all its processes run the version of kvstore that restores.',
  );
}

export async function ask<Asked extends Query>(
  client: ClusterCalls,
  query: Asked,
): Promise<ResultOf<Asked>> {
  const answer = await client.query(query, LINEARIZABLE, TIMEOUT_MS);
  if (answer.kind === 'failure') throw unavailable(answer);
  return answer.result;
}

/** Throws `BackupError` NOT_EMPTY if the cluster has keys. */
export async function advance(client: ClusterCalls, to: Revision): Promise<void> {
  const done = await client.advanceRevision(to, TIMEOUT_MS);
  if (done.kind !== 'failure') return;
  if (done.code !== 'CONDITION_FAILED') throw unavailable(done);
  throw new BackupError(
    'NOT_EMPTY',
    `clients write to the cluster while it is restored: ${done.detail}`,
    'Stop the clients, and restore again with `replace`.',
  );
}

/** Stores the chunks of a value, which the last command then makes the value of a key. */
export async function uploadValue(
  client: ClusterCalls,
  { namespace, key }: { readonly namespace: string; readonly key: Uint8Array },
  parts: AsyncIterable<Uint8Array>,
  bytes: number,
): Promise<Chunks & { readonly checksum: number }> {
  const origin = { ...ORIGIN, namespace };
  const begin = { kind: 'upload-begin', ...origin, key, conditions: [], bytes } as const;
  const { upload } = await write(client, begin, 'upload');
  /** On their way, in their order. */
  const sent: Promise<void>[] = [];
  const send = async (n: number, piece: Uint8Array): Promise<void> => {
    const chunk = { kind: 'upload-chunk', ...origin, upload, n, bytes: piece } as const;
    const { chunks } = await write(client, chunk, 'upload');
    // One before it was late, as when the leader changes. The whole value is sent again.
    if (chunks <= n) {
      const why = 'the cluster took the chunks of a value out of their order';
      throw new BackupError('NO_SOURCE', why, 'Restore again.');
    }
  };
  let [n, checksum] = [0, 0];
  try {
    for await (const part of parts) {
      checksum = crc32c(part, checksum);
      for (let at = 0; at < part.length; at += CHUNK_BYTES_MAX) {
        if (sent.length === CHUNKS_AT_ONCE) await sent.shift();
        const done = send(n, part.subarray(at, at + CHUNK_BYTES_MAX));
        // Why: it may reject before it is awaited.
        done.catch(() => undefined);
        sent.push(done);
        n += 1;
      }
    }
    for (const done of sent) await done;
  } finally {
    await Promise.allSettled(sent);
  }
  return { upload, count: n, bytes, checksum };
}

function unavailable({ code, detail }: Failure): BackupError {
  return new BackupError(
    'NO_SOURCE',
    `the cluster does not answer the restore: ${detail} (${code})`,
    'Wait until the cluster is healthy, and restore again: `kvstore status` shows it.',
  );
}
