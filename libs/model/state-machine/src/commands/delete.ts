/**
 * Deletes a key. If it does not exist, nothing changes, and no revision is used.
 *
 *   u16+key · idempotency key · conditions
 */
import type { SingleKeyWrite } from './write.ts';
import { invalidKey } from '../command-validity.ts';
import { refusedByConditions } from '../keys/conditions.ts';
import {
  requestDigest,
  keyWriteBytesMax,
  readConditions,
  readKey,
  readIdempotencyKey,
  writeConditions,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

const NUMBER = 2;

export interface DeleteCommand extends SingleKeyWrite {
  readonly kind: 'delete';
}

export const del: WriteType<DeleteCommand> = {
  number: NUMBER,
  requiredLevel: () => 1,
  bytesMax: ({ key, conditions }) => keyWriteBytesMax(key, conditions),
  encode(writer, { key, idempotencyKey, conditions }) {
    writer.bytes16(key);
    writeIdempotencyKey(writer, idempotencyKey);
    writeConditions(writer, conditions);
  },
  decode(reader, { principal, namespace }) {
    const key = readKey(reader);
    const idempotencyKey = readIdempotencyKey(reader);
    const start = reader.offset;
    const conditions = readConditions(reader);
    const digest = requestDigest(reader, start, NUMBER, { namespace, idempotencyKey, key });
    return { kind: 'delete', namespace, key, conditions, principal, idempotencyKey, digest };
  },
  invalidReason: ({ key }) => invalidKey(key),
  apply(keyspace, command) {
    const keyState = keyspace.loadForWrite(command.namespace, command.key);
    return refusedByConditions(keyspace, command.conditions, keyState) ?? keyspace.delete(keyState);
  },
};
