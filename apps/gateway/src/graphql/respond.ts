/** Sends the result of a GraphQL request, from either the hot route or the Nest controller. */
import { REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import type { AnswerMemory } from '@kvstore/service';
import { EVENT_STREAM } from '../http/accept.ts';
import type { KeyExchange } from '../http/keys/key-exchange.ts';
import { sendJson } from '../http/send-answer.ts';
import type { AnswerText } from './answer-text.ts';

const JSON_HEADER_LINES =
  'cache-control: no-store\r\nx-content-type-options: nosniff\r\nvary: Accept\r\n';
const EVENT_STREAM_HEADER_LINES = `content-type: ${EVENT_STREAM}\r\ncache-control: no-store, no-transform\r\n`;

interface Result {
  readonly status: number;
  readonly json: string;
  /**
   * Large values and listings appear in `json` as placeholders, which this object expands while sending.
   * Undefined if the request was refused.
   */
  readonly text: AnswerText | undefined;
}

/**
 * Sends the result with the media type `type`. For `EVENT_STREAM`, the result is the only event of
 * a stream. If `FailureException` is thrown, nothing has been sent yet.
 */
export function respond(
  exchange: KeyExchange,
  type: string,
  { status, json, text }: Result,
  memory: AnswerMemory,
): Promise<void> | void {
  const isEventStream = type === EVENT_STREAM;
  let headerLines = isEventStream
    ? EVENT_STREAM_HEADER_LINES
    : `content-type: ${type}; charset=utf-8\r\n${JSON_HEADER_LINES}`;
  headerLines += `${REQUEST_ID_HEADER}: ${exchange.requestId}\r\n`;
  if (status === 405) headerLines += 'allow: POST\r\n';
  const body = isEventStream ? `event: next\ndata: ${json}\n\nevent: complete\ndata:\n\n` : json;
  const httpStatus = isEventStream ? 200 : status;
  if (text === undefined) return exchange.respond(httpStatus, headerLines, Buffer.from(body));
  const pieces = () => text.pieces(body);
  const answer = {
    status: httpStatus,
    fields: headerLines,
    pieces,
    isWrite: text.hasMutationBegun,
  };
  return sendJson(exchange, answer, { memory, timeoutMs: exchange.timeoutMs });
}
