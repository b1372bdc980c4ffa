/** Sends the JSON answer to a GraphQL request, on either HTTP edge. */
import { Readable } from 'node:stream';
import { REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import type { KeyExchange } from '../http/keys/key-exchange.ts';

const ANSWER_LINES =
  'cache-control: no-store\r\nx-content-type-options: nosniff\r\nvary: Accept\r\n';
const PIECE_BYTES = 256 * 1024;

/** With `waits`, it resolves only when the client has taken the answer or has gone. */
export function respond(
  exchange: KeyExchange,
  status: number,
  type: string | undefined,
  json: string,
  waits: boolean,
): Promise<void> | void {
  let lines = `content-type: ${type ?? 'application/json'}; charset=utf-8\r\n${ANSWER_LINES}`;
  lines += `${REQUEST_ID_HEADER}: ${exchange.requestId}\r\n`;
  if (status === 405) lines += 'allow: POST\r\n';
  const body = Buffer.from(json);
  if (!waits) return exchange.respond(status, lines, body);
  return exchange.respondParts(status, lines, {
    kind: 'value',
    bytes: body.length,
    parts: Readable.from(piecesOf(body)),
  });
}

/** A connection is cut if one piece stalls, so a slow client needs small ones. */
function* piecesOf(body: Buffer): Generator<Buffer> {
  for (let at = 0; at < body.length; at += PIECE_BYTES) yield body.subarray(at, at + PIECE_BYTES);
}
