/**
 * Replaces a key's value and its attributes. `wire-fields.ts` defines the fields below. `level` is
 * the feature level at which the command is encoded. The "extras" are the attributes that level 1
 * cannot express: keeping the TTL, a content encoding, a lease, and restored metadata.
 *
 *   u16+key · idempotency key · conditions · content · (from level 2 on) extras
 */
import { invalidContent, invalidKey } from '../command-validity.ts';
import { refusedByConditions } from '../keys/conditions.ts';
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

const COMMAND_NUMBER = 1;

export interface PutCommand extends SingleKeyWrite, Content {
  readonly kind: 'put';
}

export const put: WriteType<PutCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel: contentLevel,
  bytesMax: (request) =>
    keyWriteBytesMax(request.key, request.conditions) + contentBytesMax(request),
  encode(writer, request, level) {
    writer.bytes16(request.key);
    writeIdempotencyKey(writer, request.idempotencyKey);
    writeConditions(writer, request.conditions);
    writeContent(writer, request);
    if (level > 1) writeExtras(writer, request);
  },
  decode(reader, { principal, namespace }, level) {
    const key = readKey(reader);
    const idempotencyKey = readIdempotencyKey(reader);
    const start = reader.offset;
    const conditions = readConditions(reader);
    let content = readContent(reader);
    // The digest is a hash of the request: of its namespace and key, and of the bytes that `reader`
    // has read since `start`. It tells a retry from a different request with the same idempotency
    // key.
    const digestInput = { namespace, idempotencyKey, key };
    let digest = requestDigest(reader, start, COMMAND_NUMBER, digestInput);
    if (level > 1) {
      content = readExtras(reader, content, level);
      // Recompute the digest to include the extras, but only if the content uses them. A retry of a
      // plain put may be encoded at level 1, without extras, and must get the same digest.
      if (contentLevel(content) > 1)
        digest = requestDigest(reader, start, COMMAND_NUMBER, digestInput);
    }
    return {
      kind: 'put',
      namespace,
      key,
      conditions,
      principal,
      idempotencyKey,
      digest,
      value: content.value,
      contentType: content.contentType,
      tags: content.tags,
      ttlMs: content.ttlMs,
      contentEncoding: content.contentEncoding,
      lease: content.lease,
      restored: content.restored,
      keptCreateRevision: content.keptCreateRevision,
    };
  },
  invalidReason: (command) => invalidKey(command.key) ?? invalidContent(command),
  apply(keyspace, command) {
    const { namespace, lease } = command;
    const keyState = keyspace.loadForWrite(namespace, command.key);
    return (
      refusedByConditions(keyspace, command.conditions, keyState) ??
      refusedByChecks(keyspace, namespace, [{ loadedKey: keyState, lease, content: command }]) ??
      keyspace.put(keyState, command)
    );
  },
};
