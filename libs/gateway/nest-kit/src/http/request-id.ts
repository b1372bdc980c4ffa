/**
 * Chooses the `X-Request-Id`. The client's value is used if it is 1 to 128 printable ASCII
 * characters. Otherwise an id is generated from a random per-process prefix and a counter, which is
 * cheap and unique across processes.
 */
import { randomBytes } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

export const REQUEST_ID_HEADER = 'x-request-id';

const ACCEPTED = /^[\x21-\x7e]{1,128}$/;
const prefix = randomBytes(6).toString('hex');
let count = 0;

/** `given`: what the client sent under `REQUEST_ID_HEADER`. */
export function requestIdOf(given: string | undefined): string {
  return given !== undefined && ACCEPTED.test(given) ? given : newRequestId();
}

/** Returns the request id for headers that Node has parsed. */
export function requestIdIn(headers: IncomingHttpHeaders): string {
  const given = headers[REQUEST_ID_HEADER];
  return requestIdOf(typeof given === 'string' ? given : undefined);
}

export function newRequestId(): string {
  return `${prefix}-${(count++).toString(36)}`;
}
