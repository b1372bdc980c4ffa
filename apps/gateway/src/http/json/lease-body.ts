/** The JSON body for a lease: `ttl` is a duration such as "30s", or a number of seconds. */
import { BodyError, FieldError } from '@kvstore/api';
import { parseDuration, phrase } from '@kvstore/std';

export function leaseBody(body: unknown): unknown {
  if (typeof body !== 'object' || body === null || !Object.hasOwn(body, 'ttl')) return body;
  const { ttl, ...others } = body as Readonly<Record<string, unknown>>;
  if (Object.hasOwn(others, 'ttl_seconds')) {
    throw new BodyError('has both ttl and ttl_seconds: set only one');
  }
  return { ...others, ttl_seconds: typeof ttl === 'string' ? secondsOf(ttl) : ttl };
}

function secondsOf(text: string): number {
  const seconds = (parseDuration(text) ?? NaN) / 1_000;
  if (Number.isInteger(seconds)) return seconds;
  throw new FieldError(
    phrase`The {ttl} must be a duration of whole seconds, such as 30s or 1h30m.`,
  );
}
