import { KvError } from '@kvstore/client';

/**
 * Whether the gateway has refused a request because it does not know this field. There is no
 * dedicated error code for this case.
 */
export function lacksField(error: unknown, field: string): boolean {
  return KvError.is(error, 'INVALID_ARGUMENT') && error.message.includes(`"${field}"`);
}

/**
 * Whether the gateway has refused a merge patch because it is of an earlier release, in which PATCH
 * can only set a time to live.
 */
export function lacksMergePatch(error: unknown): boolean {
  return KvError.is(error, 'INVALID_ARGUMENT') && error.message.includes('ttl is missing');
}
