/** Translates answers of storages into results for the caller. */
import {
  AnswerKind,
  type Failure,
  failure,
  type QueryReply,
  type ReadAnswer,
  withField,
} from '@kvstore/contract';
import { assert, assertNever, ByteReader, type Revision } from '@kvstore/std';
import { decodeRecord, decodeResult, type Query, revisionNeededBy } from '@kvstore/state-machine';
import type { GetRequest, GetResult, QueryAnswer } from './kv-cluster.ts';

export const RETRY_AFTER_MS = 1_000;

/** These queries get their revision from other fields of a request than `revision`. */
const READS_OF_CHANGES: ReadonlySet<string> = new Set(['history', 'changes', 'index-changes']);

export function getResultOf(
  answer: ReadAnswer,
  request: GetRequest,
  storeRevision: Revision,
): GetResult {
  switch (answer.kind) {
    case AnswerKind.found: {
      const record = decodeRecord(answer.bytes);
      assert(record.kind === 'value', 'a storage answered with a tombstone');
      return { kind: 'found', entry: record, revision: storeRevision };
    }
    case AnswerKind.notFound:
      return { kind: 'not-found', revision: storeRevision };
    case AnswerKind.compacted:
      return compactedFailure(new ByteReader(answer.bytes).u64());
    case AnswerKind.failed:
      return readFailed();
    case AnswerKind.future:
      return withField(futureRevisionFailure(request.atRevision, storeRevision), 'revision');
    default:
      return assertNever(answer.kind);
  }
}

/** Decodes the reply of a storage that has run the query. Throws `DecodeError`. */
export function queryAnswerOf<Asked extends Query>(
  query: Asked,
  { result: bytes, revision }: QueryReply,
): QueryAnswer<Asked> {
  const result = decodeResult<Asked>(query.kind, bytes);
  // A result has a `kind` only if the requested revision cannot be read, because it is compacted or
  // does not exist yet.
  if (!('kind' in result)) return { kind: 'answered', result, revision };
  if (result.kind === 'compacted') return compactedFailure(result.oldest);
  const refusal = futureRevisionFailure(revisionNeededBy(query), revision);
  return READS_OF_CHANGES.has(query.kind) ? refusal : withField(refusal, 'revision');
}

function compactedFailure(oldest: number): Failure {
  return failure('REVISION_COMPACTED', `the oldest revision kept is ${oldest}`, {
    extra: { oldest },
  });
}

function futureRevisionFailure(requested: Revision | undefined, current: Revision): Failure {
  const detail = `revision ${requested} is above the store's revision ${current}: it does not exist yet, or belongs to another history`;
  return failure('INVALID_ARGUMENT', detail);
}

export function overloaded(): Failure {
  return failure('OVERLOADED', 'too many reads are waiting', { retryAfterMs: RETRY_AFTER_MS });
}

export function readFailed(): Failure {
  return failure(
    'INTERNAL',
    'A storage hit an unexpected error during this read. Its log has the cause.',
  );
}
