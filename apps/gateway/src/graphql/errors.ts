/**
 * Formats the errors of a GraphQL response, and joins them with its data (`resultJson`). Each
 * error's `extensions` holds the members of a REST problem document: the code, title and status
 * from the error table, the request id, and extras such as the actual revision.
 */
import { type ErrorCode, type Failure, failure, FailureException } from '@kvstore/contract';
import { problemOf } from '@kvstore/nest-kit';
import type { Calls } from '@kvstore/service';
import { plural } from '@kvstore/std';
import { GraphQLError, type GraphQLFormattedError } from 'graphql';
import { withGraphqlNames } from './field-names.ts';

/** Limits the answer: a listing could have an error for each entry. */
const ERRORS_MAX = 20;
/**
 * The maximum number of locations per error. Without a limit, an error about a duplicate name would
 * list every place where the name occurs.
 */
const LOCATIONS_MAX = 20;
/** GraphQL repeats the whole invalid value in its message, which can be as long as the request. */
const MESSAGE_MAX = 1_000;

/** The message that graphql-js gives when comparing same-named fields takes too long. */
const VALIDATION_ABORTED_MESSAGE = 'Validation aborted.';
const TOO_MANY_REPEATS_MESSAGE =
  'The document repeats its fields too often to be checked: select each field only once.';

interface ResponseError extends GraphQLFormattedError {
  readonly extensions: Readonly<Record<string, unknown>> & { readonly code: ErrorCode };
}

/** `data` is JSON text. It is omitted if the request was rejected before execution. */
export function resultJson(errors: readonly GraphQLFormattedError[], data?: string): string {
  if (data === undefined) return JSON.stringify({ errors });
  if (errors.length === 0) return `{"data":${data}}`;
  return `{"errors":${JSON.stringify(errors)},"data":${data}}`;
}

/**
 * Formats the errors of a rejected request. Validation errors of a document or its variables arrive
 * as one `AggregateError`.
 */
export function refusalErrors(
  thrown: unknown,
  calls: Calls,
  requestId: string,
): readonly ResponseError[] {
  const errors: readonly unknown[] = thrown instanceof AggregateError ? thrown.errors : [thrown];
  return responseErrors(errors, calls, requestId);
}

export function responseErrors(
  errors: readonly unknown[],
  calls: Calls,
  requestId: string,
): ResponseError[] {
  const shown = errors.slice(0, ERRORS_MAX).map((error) => responseError(error, calls, requestId));
  const omitted = errors.length - shown.length;
  if (omitted === 0) return shown;
  const failures = errors.slice(ERRORS_MAX).map(graphqlFailureOf);
  const sample = failures.find((each) => each?.code === 'COMMIT_UNKNOWN') ?? failures[0];
  const detail = `The answer omits ${plural(omitted, 'more error')}.`;
  const more = sample === undefined ? failure('INTERNAL', detail) : { ...sample, detail };
  return [...shown, responseError(new FailureException(more), calls, requestId)];
}

export function responseError(error: unknown, calls: Calls, requestId: string): ResponseError {
  const found = graphqlFailureOf(error) ?? calls.handleException(error, requestId);
  const { locations, path, nodes } = error instanceof GraphQLError ? error : {};
  const spelled = withGraphqlNames(found, nodes?.[0]);
  return {
    message: spelled.detail,
    ...(locations !== undefined && { locations: locations.slice(0, LOCATIONS_MAX) }),
    ...(path !== undefined && { path }),
    extensions: problemOf(spelled, requestId),
  };
}

/**
 * Maps a `GraphQLError` to a failure. If graphql-js raised the error itself, the document or its
 * variables are invalid. If the error wraps a `FailureException`, that failure is returned. Returns
 * undefined for anything else.
 */
function graphqlFailureOf(error: unknown): Failure | undefined {
  if (!(error instanceof GraphQLError)) return undefined;
  const { originalError: cause, message } = error;
  if (cause instanceof FailureException) return cause.failure;
  if (cause !== undefined && !(cause instanceof GraphQLError)) return undefined;
  return failure(
    'INVALID_ARGUMENT',
    message === VALIDATION_ABORTED_MESSAGE ? TOO_MANY_REPEATS_MESSAGE : shortened(message),
  );
}

/**
 * Cuts out the middle of a long message. The end must stay, because graphql-js gives the reason
 * after the invalid value.
 */
function shortened(message: string): string {
  if (message.length <= MESSAGE_MAX) return message;
  const half = MESSAGE_MAX / 2;
  const cut = `${message.slice(0, half)} … ${message.slice(-half)}`;
  // Round-trip through UTF-8, because the cut may leave half of a surrogate pair, which some
  // clients refuse.
  return Buffer.from(cut).toString('utf8');
}
