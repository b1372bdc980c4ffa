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
import { checkWrite, encodedBytesOf, type TransactionRequest } from '../kv/check-write.ts';
import { valueTooLarge } from '../kv/kv-input.ts';
import { shouldDiscardUploads, stage, type StagedUpload, type UploadContext } from './upload.ts';
import { inOnePart } from './value-parts.ts';

type Put = NestedPut | Extract<Operation, { readonly kind: 'put' }>;

const UPLOADS_MAX = 512;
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
    encodedBytesOf(draftOf(request, chosen)) + UPLOAD_COUNT_BYTES - Limits.transactionBytesMax;
  let joinedBytes = 0;
  for (const put of puts.slice(chosen.length, UPLOADS_MAX)) {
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
  const finishedUploads = new Map<Put, StagedUpload>();
  const remaining = [...puts];
  let uploadFailure: Failure | undefined;
  // Uploads the next value. Returns false if none is left, or an earlier upload has failed.
  const uploadNext = async (): Promise<boolean> => {
    const put = remaining.shift();
    if (put === undefined || uploadFailure !== undefined) return false;
    const { key, value } = put;
    const target = {
      namespace,
      principal,
      key,
      conditions: [],
      isFollowUp: finishedUploads.size > 0,
    };
    const result = await stage(context, target, inOnePart(value), value.length).catch(failureOf);
    if (isFailure(result)) uploadFailure ??= result;
    else finishedUploads.set(put, result);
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
      ? await send({ ...withUploads(request, finishedUploads), isFollowUp: hasUploads })
      : asNotWritten(uploadFailure);
  // Discard the uploads if the transaction may have ended without using them: it has definitely
  // failed, or its outcome may be that of an earlier request with the same idempotency key.
  if (shouldDiscardUploads(transactionResult, idempotencyKey)) {
    for (const { discard } of finishedUploads.values()) discard();
  }
  return transactionResult;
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
    const { chunks, checksum } = upload;
    // `whole` keeps the full value in the gateway, which validates it against schemas.
    return { ...each, value: EMPTY_VALUE, uploaded: { chunks, checksum, whole: each.value } };
  };
  const rewrittenOperationsOf = (
    branch: Record<'success' | 'failure', readonly AnyOperation[]>,
  ) => ({
    success: branch.success.map(withUploadReference),
    failure: branch.failure.map(withUploadReference),
  });
  return { ...request, ...rewrittenOperationsOf(request) };
}
