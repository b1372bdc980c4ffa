/**
 * Converts a `Failure` to a gRPC status: the code from the error table, and the detail as message.
 * `grpc-status-details-bin` has a `google.rpc.Status` with an ErrorInfo (the code as reason,
 * further members as metadata), and a RetryInfo if the client should wait.
 */
import { ProtoWriter } from '@kvstore/api';
import { errorRow, type Failure } from '@kvstore/contract';
import type { Status } from '@kvstore/grpc';
import { closesConnection, REQUEST_ID_HEADER } from '@kvstore/nest-kit';

const DOMAIN = 'kvstore';
const TYPE_PREFIX = 'type.googleapis.com/google.rpc.';
/** A detail may quote input of any length, and clients close the connection if trailers are too large. */
const DETAIL_LENGTH_MAX = 2_048;

export function grpcFailure(failure: Failure, requestId: string): Status {
  const message = shortened(failure.detail);
  return {
    code: errorRow(failure.code).grpc,
    message,
    retiresConnection: closesConnection(failure),
    metadata: {
      [REQUEST_ID_HEADER]: requestId,
      'grpc-status-details-bin': statusBytes({ ...failure, detail: message }, requestId),
    },
  };
}

/** Omits the middle, because a detail begins with the cause and ends with the remedy. */
function shortened(text: string): string {
  if (text.length <= DETAIL_LENGTH_MAX) return text;
  const half = DETAIL_LENGTH_MAX / 2;
  return `${text.slice(0, half)}...${text.slice(-half)}`.toWellFormed();
}

/** The items that begin within `DETAIL_LENGTH_MAX` characters of the list's JSON. */
function firstItems(items: readonly unknown[]): readonly unknown[] {
  let length = 0;
  const last = items.findIndex(
    (item) => (length += JSON.stringify(item).length) > DETAIL_LENGTH_MAX,
  );
  return last === -1 ? items : items.slice(0, last + 1);
}

const sharedWriter = new ProtoWriter();

/**
 * Encodes a `google.rpc.Status`. The field numbers are those of google/rpc/status.proto and
 * error_details.proto:
 *   Status     1 code, 2 message, 3 details (each an Any: 1 type URL, 2 value)
 *   ErrorInfo  1 reason, 2 domain, 3 metadata (each entry: 1 key, 2 value)
 *   RetryInfo  1 delay (a Duration: 1 seconds, 2 nanoseconds)
 */
function statusBytes(failure: Failure, requestId: string): Buffer {
  const status = sharedWriter.clear().uint(1, errorRow(failure.code).grpc).text(2, failure.detail);
  appendStatusDetail(status, 'ErrorInfo', (info) => {
    info.text(1, failure.code).text(2, DOMAIN);
    for (const [name, value] of Object.entries({ request_id: requestId, ...failure.extra })) {
      info.message(3, (entry) =>
        entry
          .entryText(1, name)
          .entryText(
            2,
            typeof value === 'string'
              ? value
              : JSON.stringify(Array.isArray(value) ? firstItems(value) : value),
          ),
      );
    }
  });
  const { retryAfterMs } = failure;
  if (retryAfterMs !== undefined) {
    const millis = retryAfterMs % 1_000;
    appendStatusDetail(status, 'RetryInfo', (info) =>
      info.message(1, (delay) =>
        delay.uint(1, (retryAfterMs - millis) / 1_000).uint(2, Math.round(millis * 1_000_000)),
      ),
    );
  }
  return status.finish();
}

/**
 * Appends one google.protobuf.Any to `Status.details`, which is unrelated to a failure's `detail`.
 */
function appendStatusDetail(
  status: ProtoWriter,
  type: string,
  write: (value: ProtoWriter) => void,
): void {
  status.message(3, (any) => any.text(1, TYPE_PREFIX + type).message(2, write));
}
