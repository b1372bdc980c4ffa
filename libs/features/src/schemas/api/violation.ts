/** Describes schema violations, including values that are rejected without being parsed. */
import { failure, type Failure, Limits } from '@kvstore/contract';
import { decodeKey } from '@kvstore/service';
import { truncateText } from '../worker/json.ts';
import type { Mismatch } from '../worker/task.ts';
import type { CurrentSchema } from './stored-schema.ts';

export interface Violation extends Mismatch {
  readonly key: string;
  readonly prefix: string;
  readonly version: number;
}

// Reasons to reject a write without parsing it. The empty JSON pointer means the whole value.
export const TOO_LARGE: Mismatch = {
  pointer: '',
  detail: `the value is larger than ${Limits.inlineBytesMax / 1024} KiB, the limit under a schema`,
};
export const COMPRESSED: Mismatch = {
  pointer: '',
  detail: 'a compressed value cannot be validated: send it without a content encoding',
};
/** For the command `add`: the gateway validates values, but only the storage knows the sum. */
export const ADDITION: Mismatch = {
  pointer: '',
  detail:
    'the result of an addition cannot be validated: read the key, and put it with a condition',
};

export function violationOf(
  key: Uint8Array,
  { prefix, version }: Pick<CurrentSchema, 'prefix' | 'version'>,
  mismatch: Mismatch,
): Violation {
  return { key: decodeKey(key), prefix, version, ...mismatch };
}

export function violationFailure({ key, prefix, version, pointer, detail }: Violation): Failure {
  const schema = `version ${version} of the schema of ${JSON.stringify(prefix)}`;
  return failure(
    'SCHEMA_VIOLATION',
    `Nothing was changed: ${JSON.stringify(truncateText(key))} does not match ${schema}: ${detail}.`,
    { extra: { key, prefix, schema_version: version, pointer } },
  );
}
