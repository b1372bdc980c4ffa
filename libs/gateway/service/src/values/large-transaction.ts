/**
 * Runs a transaction whose values do not fit in one command. The largest values are uploaded first,
 * and the puts then refer to those uploads. Uploaded values are not visible until the transaction
 * is applied.
 */
import { type Failure, failure, FailureException, isFailure, Limits } from '@kvstore/contract';
import {
  JOINED_BYTES_MAX,
  type NestedOperation,
  type NestedPut,
  type Operation,
  type Outcome,
  flattenBranch,
  type UploadReference,
  UPLOADED_BYTES,
} from '@kvstore/state-machine';
import { crc32c } from '@kvstore/std';
import { checkWrite, transactionBytesOf, type TransactionRequest } from '../kv/check-write.ts';
import { valueTooLarge } from '../kv/kv-input.ts';
import { shouldDiscardUploads, stage, type StagedUpload, type UploadContext } from './upload.ts';
import { inOnePart } from './value-parts.ts';

type Put = NestedPut | Extract<Operation, { readonly kind: 'put' }>;

/**
 * Up to this many values are uploaded one by one, so that each counts for the quotas of its own
 * key. More would use up the store's limit on unfinished uploads, so the small ones are packed.
 */
const SEPARATE_UPLOADS_MAX = 512;
/** The number of values that are uploaded concurrently. */
const PARALLEL_UPLOADS = 4;
/** The size of the upload count field, which is encoded only if a transaction has uploads. */
const UPLOAD_COUNT_BYTES = 2;
const EMPTY_VALUE = new Uint8Array(0);

/**
 * Chooses the puts whose values to upload: all that are too large to be inline, and smaller ones if
 * the command still does not fit. Each choice is checked on a draft: the transaction with
 * placeholders for its uploads. Fails if the transaction is invalid even then.
 */
export function putsToUpload(request: TransactionRequest): readonly Put[] | Failure {
  const puts = putsOf(request).toSorted((a, b) => b.value.length - a.value.length);
  const largestBytes = puts[0]?.value.length ?? 0;
  if (largestBytes > Limits.valueBytesMax) return valueTooLarge(largestBytes);
  const chosen = puts.filter(({ value }) => value.length > Limits.inlineBytesMax);
  // Validate before measuring: an invalid field may be impossible to encode.
  const draftFailure = checkWrite(draftOf(request, chosen));
  if (draftFailure === undefined) return chosen;
  // More uploads can help only if the draft is too large.
  if (draftFailure.code !== 'VALUE_TOO_LARGE') return draftFailure;
  return withSmallerPuts(request, puts, chosen);
}

/**
 * Extends `chosen` with values that are small enough to be inline, until the transaction fits.
 * `puts` has all puts, largest first, and so begins with those already chosen.
 *
 * When the state machine applies the transaction, it joins the chunks of each such value back into
 * an inline value. To bound that work, `JOINED_BYTES_MAX` limits the total size of these values.
 */
function withSmallerPuts(
  request: TransactionRequest,
  puts: readonly Put[],
  chosen: Put[],
): readonly Put[] | Failure {
  let excessBytes =
    transactionBytesOf(draftOf(request, chosen)) + UPLOAD_COUNT_BYTES - Limits.transactionBytesMax;
  let joinedBytes = 0;
  for (const put of puts.slice(chosen.length)) {
    // In the command, a reference of `UPLOADED_BYTES` replaces the value.
    const savedBytes = put.value.length - UPLOADED_BYTES;
    if (excessBytes <= 0 || savedBytes <= 0) break;
    chosen.push(put);
    excessBytes -= savedBytes;
    joinedBytes += put.value.length;
  }
  if (joinedBytes > JOINED_BYTES_MAX) {
    const detail = `The values of up to 320 KiB in the transaction total more than ${JOINED_BYTES_MAX} bytes, which is the limit.`;
    return failure('VALUE_TOO_LARGE', detail);
  }
  return checkWrite(draftOf(request, chosen)) ?? chosen;
}

/**
 * Uploads the values of `puts`, and passes the transaction that names them to `send`.
 *
 * The rate limit admits or refuses the whole transaction once, at the first upload, which therefore
 * runs alone. The other uploads and the transaction are marked `isFollowUp`, and skip that check.
 */
export async function transactWithUploads<Request extends TransactionRequest, Done extends Outcome>(
  context: UploadContext,
  request: Request,
  puts: readonly Put[],
  send: (request: Request) => Promise<Done | Failure>,
): Promise<Done | Failure> {
  const { namespace, principal, idempotencyKey } = request;
  const finishedUploads: StagedUpload[] = [];
  const references = new Map<Put, UploadReference>();
  const remaining = uploadGroups(puts);
  let uploadFailure: Failure | undefined;
  // Uploads the next group. Returns false if none is left, or an earlier upload has failed.
  const uploadNext = async (): Promise<boolean> => {
    const group = remaining.shift();
    if (group === undefined || uploadFailure !== undefined) return false;
    const { key, value: firstValue } = group[0] as Put;
    const value = group.length === 1 ? firstValue : Buffer.concat(group.map((put) => put.value));
    const target = {
      namespace,
      principal,
      key,
      conditions: [],
      isFollowUp: finishedUploads.length > 0,
      isPack: group.length > 1,
    };
    const result = await stage(context, target, inOnePart(value), value.length).catch(failureOf);
    if (isFailure(result)) {
      uploadFailure ??= result;
      return false;
    }
    finishedUploads.push(result);
    for (const [put, reference] of referencesTo(result, group)) references.set(put, reference);
    return true;
  };
  const uploadRemaining = async (): Promise<void> => {
    let mayHaveMore = true;
    while (mayHaveMore) mayHaveMore = await uploadNext();
  };
  const hasUploads = remaining.length > 0;
  await uploadNext();
  await Promise.all(Array.from({ length: PARALLEL_UPLOADS }, uploadRemaining));
  const transactionResult =
    uploadFailure === undefined
      ? await send({ ...withUploads(request, references), isFollowUp: hasUploads })
      : asNotWritten(uploadFailure);
  // Discard the uploads if the transaction may have ended without using them: it has definitely
  // failed, or its outcome may be that of an earlier request with the same idempotency key.
  if (shouldDiscardUploads(transactionResult, idempotencyKey)) {
    for (const { discard } of finishedUploads) discard();
  }
  return transactionResult;
}

/** The puts of a group share one upload. */
function uploadGroups(puts: readonly Put[]): (readonly Put[])[] {
  const isPacked = ({ value }: Put): boolean =>
    puts.length > SEPARATE_UPLOADS_MAX && value.length <= Limits.inlineBytesMax;
  return [...Map.groupBy(puts, (put) => (isPacked(put) ? 'packed' : put)).values()];
}

function referencesTo(upload: StagedUpload, group: readonly Put[]): [Put, UploadReference][] {
  if (group.length === 1) return [[group[0] as Put, upload]];
  let end = 0;
  return group.map((put) => {
    const chunks = { upload: upload.chunks.upload, count: 0, bytes: put.value.length };
    const offset = end;
    end += chunks.bytes;
    return [put, { chunks, checksum: crc32c(put.value), offset }];
  });
}

function failureOf(error: unknown): Failure {
  if (error instanceof FailureException) return error.failure;
  throw error;
}

/**
 * Converts an upload's COMMIT_UNKNOWN into a definite failure. The transaction itself was never
 * sent, so it has certainly changed nothing.
 */
function asNotWritten(uploadFailure: Failure): Failure {
  if (uploadFailure.code !== 'COMMIT_UNKNOWN') return uploadFailure;
  return failure('DEADLINE_EXCEEDED', 'A value was not stored in time. Nothing was changed.');
}

function putsOf(request: TransactionRequest): readonly Put[] {
  if (request.kind === 'nested-transaction')
    return flattenBranch(request).leaves.filter((each) => each.kind === 'put');
  return [...request.success, ...request.failure].filter((each) => each.kind === 'put');
}

/**
 * Returns a draft of the transaction, with placeholders for the uploads of `puts`. The draft is
 * validated and measured before anything is uploaded.
 */
function draftOf(request: TransactionRequest, puts: readonly Put[]): TransactionRequest {
  const uploads = puts.map(
    (put, upload) =>
      [put, { chunks: { upload, count: 1, bytes: put.value.length }, checksum: 0 }] as const,
  );
  return withUploads(request, new Map(uploads));
}

function withUploads<Request extends TransactionRequest>(
  request: Request,
  uploads: ReadonlyMap<Put, UploadReference>,
): Request {
  type AnyOperation = Operation | NestedOperation;
  const withUploadReference = (each: AnyOperation): object => {
    if (each.kind === 'branch') return { ...each, ...rewrittenOperationsOf(each) };
    if (each.kind !== 'put') return each;
    const upload = uploads.get(each);
    if (upload === undefined) return each;
    const { chunks, checksum, offset } = upload;
    // `whole` keeps the full value in the gateway, which validates it against schemas.
    return {
      ...each,
      value: EMPTY_VALUE,
      uploaded: { chunks, checksum, offset, whole: each.value },
    };
  };
  const rewrittenOperationsOf = (
    branch: Record<'success' | 'failure', readonly AnyOperation[]>,
  ) => ({
    success: branch.success.map(withUploadReference),
    failure: branch.failure.map(withUploadReference),
  });
  return { ...request, ...rewrittenOperationsOf(request) };
}
