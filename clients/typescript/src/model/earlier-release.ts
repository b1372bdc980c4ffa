/** Detects an older gateway from its error messages. */
import { KvError } from './errors.ts';

/**
 * Whether the gateway has refused a request because it does not know this query parameter or field,
 * which may be nested. There is no error code for that, so this reads the message of version 0.2.0.
 */
export function lacksField(error: unknown, field: string): boolean {
  if (!KvError.is(error, 'INVALID_ARGUMENT')) return false;
  const path = /(?:Unknown query parameter|has no field) "([^"]+)"/.exec(error.message)?.[1];
  return path?.split('.').at(-1) === field;
}
