/**
 * Changes only the expiry of a key. Unlike a put, it cannot overwrite a value that another client
 * writes at the same time.
 *
 *   u16+key · idempotency key · conditions · u64 ttl ms (0: it does not expire)
 */
import { invalidKey, invalidTtl } from '../command-validity.ts';
import { refusedByConditions } from '../keys/conditions.ts';
import type { SingleKeyWrite } from './write.ts';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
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

const COMMAND_NUMBER = 5;

export interface SetTtlCommand extends SingleKeyWrite {
  readonly kind: 'set-ttl';
  /** In ms from now, 1..2^53-1. Undefined means that the key does not expire. */
  readonly ttlMs: number | undefined;
}

export const setTtl: WriteType<SetTtlCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel: () => 2,
  bytesMax: ({ key, conditions }) => keyWriteBytesMax(key, conditions),
  encode(writer, { key, idempotencyKey, conditions, ttlMs }) {
    writer.bytes16(key);
    writeIdempotencyKey(writer, idempotencyKey);
    writeConditions(writer, conditions);
    writer.u64(ttlMs ?? 0);
  },
  decode(reader, { principal, namespace }) {
    const key = readKey(reader);
    const idempotencyKey = readIdempotencyKey(reader);
    const start = reader.offset;
    const conditions = readConditions(reader);
    const ttlMs = reader.u64();
    // The digest covers the key and the bytes read since `start`. When an idempotency key is used
    // again, the digest tells a retry from a different request.
    const digest = requestDigest(reader, start, COMMAND_NUMBER, { namespace, idempotencyKey, key });
    return {
      kind: 'set-ttl',
      namespace,
      key,
      conditions,
      principal,
      idempotencyKey,
      digest,
      ttlMs: ttlMs === 0 ? undefined : ttlMs,
    };
  },
  invalidReason: ({ key, ttlMs }) => invalidKey(key) ?? invalidTtl(ttlMs),
  apply(keyspace, command) {
    const loadedKey = keyspace.loadForWrite(command.namespace, command.key);
    const refusal = refusedByConditions(keyspace, command.conditions, loadedKey);
    if (refusal !== undefined) return refusal;
    return (
      keyspace.setExpiry(loadedKey, command.ttlMs) ??
      rejected(RejectCode.keyNotFound, keyspace.revision, 'there is no such key')
    );
  },
};
