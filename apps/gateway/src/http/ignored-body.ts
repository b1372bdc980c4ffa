import type { IncomingMessage } from 'node:http';
import { orThrow, refuse } from '@kvstore/contract';
import { readSmallBody } from './body.ts';

/** What libraries send when they have no body. */
const EMPTY_BODIES = new Set(['', '{}', 'null']);

/** A guard or a namespace in the body of a DELETE would be ignored. Throws `FailureException`. */
export async function refuseBodyOfDelete(request: IncomingMessage): Promise<void> {
  const body = orThrow(await readSmallBody(request));
  if (!EMPTY_BODIES.has(Buffer.from(body).toString().trim()))
    refuse('A DELETE takes no body. Put its options into the query, and conditions into If-Match.');
}
