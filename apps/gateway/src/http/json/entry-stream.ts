/**
 * `GET /api/v1/keys` with `Accept: application/x-ndjson`: all entries of one revision, one per
 * line. The next part is read when the client has received the one before, so memory does not grow
 * with the listing. If the rest cannot be read, the connection is closed in the middle of the body.
 * So a client never mistakes a partial listing for a complete one.
 */
import { setImmediate } from 'node:timers/promises';
import { failure, FailureException } from '@kvstore/contract';
import { REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import type { WholeListing } from '@kvstore/service';
import type { HttpCall } from '../http-call.ts';
import { waitForDrain } from '../node-response.ts';

export const STREAM_TYPE = 'application/x-ndjson';

/** Timeout for a client that reads nothing. */
const STALL_MS_MAX = 60_000;

/** Throws if the listing is incomplete. */
export async function streamEntries(
  { method, requestId, reply, valueForm }: HttpCall,
  { revision, parts }: WholeListing,
): Promise<void> {
  reply.hijack();
  const response = reply.raw;
  response.writeHead(200, {
    'content-type': STREAM_TYPE,
    'cache-control': 'no-store',
    'kv-revision': revision,
    [REQUEST_ID_HEADER]: requestId,
  });
  response.flushHeaders();
  for await (const lines of method === 'HEAD' ? [] : parts(valueForm)) {
    // A destroyed response counts as blocked too: `waitForDrain` then returns false, which ends the
    // listing.
    const isBlocked = response.destroyed || (lines.length > 0 && !response.write(lines));
    if (isBlocked && !(await waitForDrain(response, STALL_MS_MAX))) {
      throw new FailureException(failure('REQUEST_TIMEOUT', 'The client stopped reading.'));
    }
    // Let other requests run between the parts.
    await setImmediate();
  }
  response.end();
}
