/**
 * Begins an upload of a value that is too large for one command, and assigns its id. This command
 * already checks the conditions of the write, and whether the namespace has room. So a client
 * learns of a refusal before it sends the value. The last command of the upload repeats these
 * checks.
 *
 * Retrying this command begins another upload. An incomplete upload is removed after an hour.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { invalidKey } from '../command-validity.ts';
import { refusedByConditions } from '../keys/conditions.ts';
import { growthOf, keyGrowthOf } from '../keys/key-change.ts';
import { UPLOAD_BYTES_MAX, uploadOutcome, uploadsFull } from '../uploads/uploads.ts';
import { CONDITIONS, KEY, keyWriteBytesMax } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  key: KEY,
  conditions: CONDITIONS,
  /** The size of the value, or 0 if it is not known yet. */
  bytes: Field.u64,
});

export interface UploadBeginCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'upload-begin';
  readonly idempotencyKey: undefined;
}

export const uploadBegin: WriteType<UploadBeginCommand> = {
  number: 14,
  requiredLevel: () => 5,
  bytesMax: ({ key, conditions }) => keyWriteBytesMax(key, conditions),
  ...declaredCodec('upload-begin', FIELDS),
  // Returns the violated rule, or undefined if the command is valid.
  invalidReason: ({ key, bytes }) =>
    invalidKey(key) ??
    (bytes > UPLOAD_BYTES_MAX ? `a value has at most ${UPLOAD_BYTES_MAX} bytes` : undefined),
  apply(keyspace, { namespace, key, conditions, bytes }) {
    const keyState = keyspace.loadForWrite(namespace, key);
    const refusal =
      refusedByConditions(keyspace, conditions, keyState) ??
      keyspace.features.refuseGrowth(namespace, growthOf(keyState, bytes), /* chargedBytes */ 0) ??
      (keyState.metering &&
        keyspace.features.refuseKeyGrowth(namespace, [keyGrowthOf(keyState, bytes)], []));
    if (refusal !== undefined) return refusal;
    if (!keyspace.uploads.hasRoom(/* uploads */ 1, bytes)) return uploadsFull(keyspace);
    // Record the size of the key's current value. The upload will replace that value, so only the
    // bytes beyond that size count against the quota.
    const replacedBytes = keyState.live?.valueLength ?? 0;
    return uploadOutcome(
      keyspace.uploads.begin(namespace, replacedBytes, keyState.metering && key),
    );
  },
};
