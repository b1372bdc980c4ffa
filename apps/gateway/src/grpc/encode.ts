/**
 * Converts results of `KvApi` to gRPC messages. Field numbers are those of
 * `proto/kvstore/v1/kvstore.proto`.
 */
import { ProtoWriter } from '@kvstore/api';
import { type Found, storedChecksumOf } from '@kvstore/service';
import type { LogTimeMs } from '@kvstore/std';
import type { DeletedOutcome, PutOutcome } from '@kvstore/state-machine';
import type { KeyName } from './messages.ts';

interface Times {
  readonly createdAt: LogTimeMs;
  readonly updatedAt: LogTimeMs;
  readonly expiresAt: LogTimeMs | undefined;
}

/** One writer can be shared, because each message is written synchronously. */
const sharedWriter = new ProtoWriter();

/** Encodes a `PutResponse`. */
export function encodePut({ namespace, key }: KeyName, outcome: PutOutcome): Buffer {
  const writer = sharedWriter.clear().text(1, namespace).bytes(2, key);
  writer.uint(3, outcome.version).uint(4, outcome.revision).uint(5, outcome.createRevision);
  return writeTimes(writer, 6, outcome).finish();
}

/** Encodes a `GetResponse`. */
export function encodeGetResponse(name: KeyName, found: Found): Buffer {
  return writeGetResponse(name, found).finish();
}

/**
 * Encodes the start of a `GetResponse` whose value is streamed. The result ends with the tag and
 * length of the value field, and the caller must send the value's `valueBytes` bytes right after
 * it.
 */
export function encodeGetResponseHead(name: KeyName, found: Found, valueBytes: number): Buffer {
  // A streamed value is stored in chunks, so `entry.value` is empty, and `writeGetResponse` omits field
  // 3.
  return writeGetResponse(name, found).bytesHeader(3, valueBytes).finish();
}

function writeGetResponse({ namespace, key }: KeyName, { entry, revision }: Found): ProtoWriter {
  const writer = sharedWriter.clear().text(1, namespace).bytes(2, key);
  writer.bytes(3, entry.value).text(4, entry.contentType);
  for (const { name, value } of entry.tags) {
    writer.message(5, (tag) => tag.entryText(1, name).entryText(2, value));
  }
  writer.uint(6, entry.version).uint(7, entry.createRevision).uint(8, entry.modRevision);
  writeTimes(writer.uint(9, revision), 10, entry);
  if (entry.contentEncoding !== undefined) writer.text(13, entry.contentEncoding);
  if (entry.lease !== undefined) writer.uint(14, entry.lease);
  return writer.text(15, storedChecksumOf(entry));
}

/** Encodes a `DeleteResponse`. */
export function encodeDeleted({ revision, existed }: DeletedOutcome): Buffer {
  return sharedWriter.clear().uint(1, revision).bool(2, existed).finish();
}

/** Writes created_at, updated_at and expires_at, which have consecutive field numbers. */
function writeTimes(writer: ProtoWriter, fieldNumber: number, times: Times): ProtoWriter {
  writer.entryTime(fieldNumber, times.createdAt).entryTime(fieldNumber + 1, times.updatedAt);
  if (times.expiresAt !== undefined) writer.entryTime(fieldNumber + 2, times.expiresAt);
  return writer;
}
