/**
 * The rows of a response that is too large to hold in memory. The rows are read while the response
 * is being sent.
 */
import type { KeyValue, ResponseOp, TxnResponse } from './messages.ts';

export interface PagedRows {
  /** The rows' size as a repeated protobuf field. Needed because gRPC sends the size of a message first. */
  readonly protobufBytes: number;
  /** Yields all rows, or throws `FailureException`. No page is empty. */
  pages(): AsyncIterable<readonly KeyValue[] | LargeRow>;
}

/** A key whose value is sent as its chunks are read. `row` has an empty value. */
export interface LargeRow {
  readonly row: KeyValue;
  readonly valueBytes: number;
  readonly parts: AsyncIterable<Uint8Array>;
}

export interface MaybePaged {
  /** If set, these rows are sent as the content of the message's only `KeyValue` field. */
  readonly paged?: PagedRows | undefined;
}

/** Whether the message, or one nested in it, has `PagedRows`. */
export function isPaged(message: MaybePaged & TxnResponse & ResponseOp): boolean {
  if (message.paged !== undefined) return true;
  if (message.responses !== undefined) return message.responses.some(isPaged);
  const nested =
    message.response_range ??
    message.response_delete_range ??
    message.response_put ??
    message.response_txn;
  return nested !== undefined && isPaged(nested);
}

/** The bytes that one row adds to `protobufBytes`. Its value need not have been read. */
export function protobufBytesOf(row: KeyValue, valueBytes: number): number {
  // The lease id is a bigint, so `integerBytes` cannot measure it. Protobuf encodes the id as an
  // unsigned 64-bit varint, with seven bits per byte.
  const leaseBits = row.lease === 0n ? 0 : BigInt.asUintN(64, row.lease).toString(2).length;
  return delimitedBytes(
    delimitedBytes(row.key.length) +
      integerBytes(row.create_revision) +
      integerBytes(row.mod_revision) +
      integerBytes(row.version) +
      delimitedBytes(valueBytes) +
      (leaseBits === 0 ? 0 : 1 + Math.ceil(leaseBits / 7)),
  );
}

/**
 * The encoded size of a length-delimited field. Its tag and length take as many bytes as an integer
 * field.
 */
function delimitedBytes(length: number): number {
  return integerBytes(length) + length;
}

/** The encoded size of an integer field: a one-byte tag and a varint. A value of zero is not sent. */
function integerBytes(value: number): number {
  if (value === 0) return 0;
  let bytes = 2;
  for (let rest = value; rest >= 128; rest /= 128) bytes++;
  return bytes;
}
