/**
 * Replaces a key's value and all its attributes, as a put does. The value consists of the chunks of
 * an upload. It becomes visible atomically. `wire-fields.ts` defines the shared fields.
 *
 *   u16+key · idempotency key · conditions · content with an empty value · extras
 *   · u64 bytes · u32 CRC-32C of the value · u64 upload · u32 chunks
 */
import { assert } from '@kvstore/std';
import { invalidContent, invalidKey } from '../command-validity.ts';
import { refusedByConditions } from '../keys/conditions.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { RejectCode, rejected, type Rejected } from '../outcomes/outcome.ts';
import type { Chunks } from '../records/stored-record.ts';
import type { Upload } from '../uploads/upload-table.ts';
import { uploadNotFound } from '../uploads/uploads.ts';
import { refusedByChecks } from '../keys/write-checks.ts';
import type { Content } from './content.ts';
import {
  contentBytesMax,
  contentLevel,
  requestDigest,
  keyWriteBytesMax,
  readConditions,
  readContent,
  readKey,
  readExtras,
  readIdempotencyKey,
  writeConditions,
  writeContent,
  writeExtras,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { SingleKeyWrite } from './write.ts';

const COMMAND_NUMBER = 16;
/** The first feature level that has this command. */
const FIRST_LEVEL = 5;
/** The size of the format's last four fields. */
const UPLOAD_FIELDS_BYTES = 24;

export interface PutUploadCommand extends SingleKeyWrite, Content {
  readonly kind: 'put-upload';
  /** The chunks that the upload must have, or the command is refused. */
  readonly chunks: Chunks;
  /** CRC-32C of the whole value. Apply stores it and does not compute it. */
  readonly checksum: number;
}

export const putUpload: WriteType<PutUploadCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel: (request) => Math.max(FIRST_LEVEL, contentLevel(request)),
  bytesMax: (request) =>
    keyWriteBytesMax(request.key, request.conditions) +
    contentBytesMax(request) +
    UPLOAD_FIELDS_BYTES,
  encode(writer, request) {
    writer.bytes16(request.key);
    writeIdempotencyKey(writer, request.idempotencyKey);
    writeConditions(writer, request.conditions);
    writeContent(writer, request);
    writeExtras(writer, request);
    const { upload, count, bytes } = request.chunks;
    writer.u64(bytes).u32(request.checksum).u64(upload).u32(count);
  },
  decode(reader, { principal, namespace }, level) {
    const key = readKey(reader);
    const idempotencyKey = readIdempotencyKey(reader);
    const start = reader.offset;
    const conditions = readConditions(reader);
    const content = readExtras(reader, readContent(reader), level);
    const bytes = reader.u64();
    const checksum = reader.u32();
    // The digest tells a retry from a different request with the same idempotency key. The upload
    // id is left out of the digest, because a client that retries uploads the value again, under a
    // new id.
    const digest = requestDigest(reader, start, COMMAND_NUMBER, { namespace, idempotencyKey, key });
    const chunks = { upload: reader.u64(), count: reader.u32(), bytes };
    const write = { namespace, key, conditions, principal, idempotencyKey, digest };
    return { kind: 'put-upload', ...write, ...content, chunks, checksum };
  },
  // Returns the rule that the command violates, if any.
  invalidReason: (command) =>
    invalidKey(command.key) ??
    invalidContent(command) ??
    (command.value.length > 0 ? 'a value of chunks has no other bytes' : undefined),
  apply(keyspace, command) {
    const { namespace, key, conditions, lease, chunks } = command;
    const loadedKey = keyspace.loadForWrite(namespace, key);
    const upload = keyspace.uploads.find(namespace, chunks.upload);
    // The upload already counts toward the quotas, whose checks must not count it twice.
    const refusal =
      refusedByConditions(keyspace, conditions, loadedKey) ??
      refusedByChecks(keyspace, namespace, [{ loadedKey, lease, content: command }], {
        checkUpload: () => refusedByUpload(keyspace, upload, chunks),
        uploads: upload && { staged: [upload] },
      });
    if (refusal !== undefined) return refusal;
    assert(upload !== undefined, 'a missing upload has passed the checks');
    // The chunks stay stored, and from now on belong to the key's record, which refers to them
    // through `command.chunks`.
    keyspace.uploads.complete(upload);
    return keyspace.put(loadedKey, command);
  },
};

function refusedByUpload(
  keyspace: Keyspace,
  upload: Upload | undefined,
  expected: Chunks,
): Rejected | undefined {
  if (upload === undefined) return uploadNotFound(keyspace);
  const isComplete = upload.chunks === expected.count && upload.bytes === expected.bytes;
  if (isComplete && upload.chunks > 0) return undefined;
  const detail = `the upload has ${upload.chunks} chunks with ${upload.bytes} bytes`;
  return rejected(RejectCode.invalidArgument, keyspace.revision, detail);
}
