/**
 * Deletes a key. If it does not exist, nothing changes, and no revision is used.
 *
 *   u16+key · idempotency key · conditions
 */
import type { OnKey } from './write.ts';
import { invalidKey } from '../command-validity.ts';
import { refusedBy } from '../conditions.ts';
import {
  digestOf,
  onKeyBytesMax,
  readConditions,
  readKey,
  readOnce,
  writeConditions,
  writeOnce,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

const NUMBER = 2;

export interface DeleteCommand extends OnKey {
  readonly kind: 'delete';
}

export const del: WriteType<DeleteCommand> = {
  number: NUMBER,
  level: () => 1,
  bytesMax: ({ key, conditions }) => onKeyBytesMax(key, conditions),
  encode(writer, { key, idempotencyKey, conditions }) {
    writer.bytes16(key);
    writeOnce(writer, idempotencyKey);
    writeConditions(writer, conditions);
  },
  decode(reader, { principal, namespace }) {
    const key = readKey(reader);
    const idempotencyKey = readOnce(reader);
    const start = reader.offset;
    const conditions = readConditions(reader);
    const digest = digestOf(reader, start, NUMBER, { namespace, idempotencyKey, key });
    return { kind: 'delete', namespace, key, conditions, principal, idempotencyKey, digest };
  },
  invalidReason: ({ key }) => invalidKey(key),
  apply(keyspace, command) {
    const at = keyspace.touch(command.namespace, command.key);
    return refusedBy(keyspace, command.conditions, at) ?? keyspace.delete(at);
  },
};
