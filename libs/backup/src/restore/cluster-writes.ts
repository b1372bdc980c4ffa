/**
 * The individual writes and reads that a restore sends to the cluster. Failures are thrown as
 * `BackupError`. The code NO_SOURCE marks a failure as temporary, so that the request can be
 * retried.
 */
import {
  type GetRequest,
  type KvCluster,
  type KvEntry,
  LINEARIZABLE,
} from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import {
  type Change,
  CHUNK_BYTES_MAX,
  type Condition,
  type DefinitionKinds,
  type Outcome,
  type Query,
  ownPrincipal,
  RejectCode,
  type ResultOf,
  type UploadReference,
  type WriteRequest,
} from '@kvstore/state-machine';
import { crc32c, revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { storeFullError } from './restore-room.ts';
import { KeyRefusedError } from './restore-target.ts';

export type ClusterCalls = Pick<
  KvCluster,
  'write' | 'query' | 'get' | 'definitionKinds' | 'featureLevel' | 'upgradePending'
>;

type OutcomeKind = Outcome['kind'];
type OutcomeOfKind<Kind extends OutcomeKind> = Extract<Outcome, { kind: Kind }>;

const PRINCIPAL = 'restore';
export const TIMEOUT_MS = 10_000;
const CHUNK_CONCURRENCY = 4;
/**
 * Rejections of an upload that a retry can overcome. For example, a chunked value is uploaded again
 * if its upload has expired meanwhile.
 */
const TRANSIENT_CODES: readonly RejectCode[] = [RejectCode.uploadNotFound, RejectCode.uploadsFull];
const VERSION_REMEDY =
  'Check that all cluster processes run the same version of kvstore as the restore.';
/** Remedies for refusals of a single key. Definitions, such as quotas, supply their own remedies. */
const REMEDIES: Partial<Record<RejectCode, string>> = {
  [RejectCode.featureLevel]: VERSION_REMEDY,
  [RejectCode.invalidArgument]: VERSION_REMEDY,
  [RejectCode.workLimit]:
    'Remove the indexes of these keys with `kvstore index remove`, restore again, and then add them again.',
};

export const RESTORE_ORIGIN = { principal: PRINCIPAL, idempotencyKey: undefined } as const;
/** For the writes of keys. A user may be named `restore`, so their author is `(restore)`. */
export const KEY_WRITE_ORIGIN = { ...RESTORE_ORIGIN, principal: ownPrincipal('restore') } as const;

export async function write<Kind extends OutcomeKind>(
  client: ClusterCalls,
  request: WriteRequest,
  kind: Kind,
): Promise<OutcomeOfKind<Kind>> {
  return expectOutcome(client, await submit(client, request), kind);
}

/** Returns undefined if a condition of the request does not hold. */
export async function writeIf<Kind extends OutcomeKind>(
  client: ClusterCalls,
  request: WriteRequest,
  kind: Kind,
): Promise<OutcomeOfKind<Kind> | undefined> {
  const outcome = await submit(client, request);
  const isUnmet = outcome.kind === 'rejected' && outcome.code === RejectCode.conditionFailed;
  return isUnmet ? undefined : expectOutcome(client, outcome, kind);
}

async function submit(client: ClusterCalls, request: WriteRequest): Promise<Outcome> {
  const reply = await client.write(request, TIMEOUT_MS);
  if (isFailure(reply)) throw unavailableError(reply);
  return reply.outcome;
}

/**
 * Returns the outcome if it has the expected kind. Otherwise throws:
 *   - NO_SOURCE for a temporary rejection.
 *   - `KeyRefusedError` for the refusal of a single key (a code with a known remedy).
 *   - A general REFUSED for anything else.
 */
function expectOutcome<Kind extends OutcomeKind>(
  client: ClusterCalls,
  outcome: Outcome,
  kind: Kind,
): OutcomeOfKind<Kind> {
  if (outcome.kind === kind) return outcome as OutcomeOfKind<Kind>;
  const reason =
    outcome.kind === 'rejected' ? outcome.detail : `unexpected outcome ${outcome.kind}`;
  if (outcome.kind === 'rejected' && TRANSIENT_CODES.includes(outcome.code)) {
    throw new BackupError('NO_SOURCE', reason, 'Restore again.');
  }
  const message = `the cluster refuses a write of the restore: ${reason}`;
  const remedy =
    outcome.kind === 'rejected' ? remedyFor(outcome.code, client.definitionKinds) : undefined;
  if (remedy !== undefined) throw new KeyRefusedError('REFUSED', message, remedy);
  throw new BackupError('REFUSED', message, VERSION_REMEDY);
}

function remedyFor(code: RejectCode, kinds: DefinitionKinds): string | undefined {
  const refusingKind = kinds.all.find(({ restore }) => code in restore.remedies);
  return refusingKind?.restore.remedies[code] ?? REMEDIES[code];
}

export async function queryCluster<Asked extends Query>(
  client: ClusterCalls,
  query: Asked,
): Promise<ResultOf<Asked>> {
  const answer = await client.query(query, LINEARIZABLE, TIMEOUT_MS);
  if (isFailure(answer)) throw unavailableError(answer);
  return answer.result;
}

export async function readEntry(
  client: ClusterCalls,
  { namespace, key }: Pick<GetRequest, 'namespace' | 'key'>,
): Promise<KvEntry | undefined> {
  const request = { namespace, key, ...LINEARIZABLE, atRevision: undefined };
  const found = await client.get(request, TIMEOUT_MS);
  if (isFailure(found)) throw unavailableError(found);
  return found.kind === 'found' ? found.entry : undefined;
}

/**
 * Returns all changes in the cluster's history, across namespaces. Returns undefined if the history
 * has no changes left, or if they do not fit in one page.
 */
export async function retainedChanges(
  client: ClusterCalls,
): Promise<readonly Change[] | undefined> {
  const { oldest, revision: currentRevision } = await queryCluster(client, { kind: 'retention' });
  if (oldest === currentRevision) return undefined;
  const all = { namespace: '', from: new Uint8Array(0), to: undefined, bytesMax: 64 * 1024 };
  // Start at the first change after revision `oldest`. `taken` is the number of changes to skip
  // within the starting revision.
  const at = { revision: revision(oldest + 1), taken: 0 };
  const { changes, next } = await queryCluster(client, { kind: 'changes', ...all, at });
  return next.revision > currentRevision ? changes : undefined;
}

interface Upload extends Pick<GetRequest, 'namespace' | 'key'> {
  readonly conditions: readonly Condition[];
}

/**
 * Uploads the chunks of a value, which a final command then assigns to the key. Returns undefined
 * if a condition does not hold.
 */
export async function uploadValue(
  client: ClusterCalls,
  { namespace, key, conditions }: Upload,
  parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  bytes: number,
): Promise<UploadReference | undefined> {
  const origin = { ...RESTORE_ORIGIN, namespace };
  const begin = { kind: 'upload-begin', ...origin, key, conditions, bytes } as const;
  const begun = await writeIf(client, begin, 'upload');
  if (begun === undefined) return undefined;
  const { upload } = begun;
  /** Chunks in flight, in order. */
  const inFlight: Promise<void>[] = [];
  const send = async (chunkIndex: number, chunkBytes: Uint8Array): Promise<void> => {
    const command = {
      kind: 'upload-chunk',
      ...origin,
      upload,
      n: chunkIndex,
      bytes: chunkBytes,
    } as const;
    const { chunks: acceptedChunks } = await write(client, command, 'upload');
    // The cluster accepts chunks only in order, so it drops a chunk that has overtaken an earlier
    // one, e.g. after a leader change. The retry then sends the whole value again.
    if (acceptedChunks <= chunkIndex) {
      const reason = 'the cluster received the chunks of a value out of order';
      throw new BackupError('NO_SOURCE', reason, 'Restore again.');
    }
  };
  let [chunkIndex, checksum] = [0, 0];
  try {
    for await (const part of parts) {
      checksum = crc32c(part, checksum);
      for (let at = 0; at < part.length; at += CHUNK_BYTES_MAX) {
        if (inFlight.length === CHUNK_CONCURRENCY) await inFlight.shift();
        const reply = send(chunkIndex, part.subarray(at, at + CHUNK_BYTES_MAX));
        // Avoid an unhandled rejection if the promise rejects before it is awaited.
        reply.catch(() => undefined);
        inFlight.push(reply);
        chunkIndex += 1;
      }
    }
    for (const reply of inFlight) await reply;
  } finally {
    await Promise.allSettled(inFlight);
  }
  return { chunks: { upload, count: chunkIndex, bytes }, checksum };
}

export function unavailableError({ code, detail, extra }: Failure): BackupError {
  if (extra?.['reason'] === 'store-full') return storeFullError();
  if (code === 'REVISION_COMPACTED') {
    const cause = 'the history of the cluster was compacted while the restore was reading it';
    return new BackupError('REFUSED', cause, 'Restore again.');
  }
  return new BackupError(
    'NO_SOURCE',
    `the cluster is not responding to the restore: ${detail} (${code})`,
    'Wait until `kvstore status` shows that the cluster is healthy, then restore again.',
  );
}
