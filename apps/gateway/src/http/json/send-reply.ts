/**
 * Sends the reply of a declared operation as a JSON document, through Fastify or the hot routes
 * that bypass it.
 */
import {
  jsonParts,
  type MessageSchema,
  type OperationName,
  operationOf,
  piecesOf,
  type Route,
  type ValueForm,
} from '@kvstore/api';
import { RELEASE_HEADER, REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import { version } from '@kvstore/process';
import { ListPage, type OperationContext, TransactionAnswer } from '@kvstore/service';
import type { KeyExchange } from '../keys/key-exchange.ts';
import { sendJson } from '../send-answer.ts';

/** The paths whose answers have the `ETag` of a key. */
export const KEY_PATHS: ReadonlySet<string> = new Set([
  '/api/v1/keys/{key=**}',
  '/api/v1/patch/{key=**}',
]);
const JSON_HEADER_LINES = 'content-type: application/json\r\ncache-control: no-store\r\n';

type SendReply = (
  exchange: KeyExchange,
  reply: object,
  context: OperationContext,
  form: ValueForm,
) => Promise<void> | void;

export function replySender(name: OperationName, route: Route): SendReply {
  const schema: MessageSchema = operationOf(name).reply;
  // `sendJson` needs `isWrite` because it never refuses the reply to a write for lack of memory:
  // the write has already happened. `BatchGet` and `Traverse` use POST, but only read.
  const isWrite = route.method !== 'GET' && name !== 'BatchGet' && name !== 'Traverse';
  return (exchange, reply, context, form) => {
    const fields = `${JSON_HEADER_LINES}${revisionLines(reply, route)}${REQUEST_ID_HEADER}: ${exchange.requestId}\r\n`;
    const pieces = () => piecesOfReply(schema, reply, route, form);
    const sending = sendJson(exchange, { status: 200, fields, pieces, isWrite }, context);
    if (!(reply instanceof ListPage)) return sending;
    // A `ListPage` holds buffers until `sendJson` is done, which may happen synchronously.
    return sending instanceof Promise ? sending.then(() => reply.release()) : reply.release();
  };
}

function piecesOfReply(
  schema: MessageSchema,
  reply: object,
  { answer }: Route,
  form: ValueForm,
): Generator<Buffer> {
  if (reply instanceof TransactionAnswer || reply instanceof ListPage)
    return reply.jsonPieces(form);
  // `answer` names the reply field that is sent as the body. Empty means the whole reply.
  if (answer === '') return piecesOf(jsonParts(schema, reply, form));
  const inner = schema.byName.get(answer)?.type as MessageSchema;
  return piecesOf(
    jsonParts(inner, (reply as Readonly<Record<string, object>>)[answer] ?? {}, form),
  );
}

/**
 * Returns the header lines for a reply that has a revision: `kv-revision`, and for a single key
 * also `etag`. The ETag is the key's `mod_revision`, or else the reply's `revision`. Any other reply
 * names the release, so that a client can tell each answer of the store from a page of a proxy.
 */
function revisionLines(reply: object, { path }: Route): string {
  const { revision, mod_revision: modRevision = revision } = reply as {
    readonly revision?: unknown;
    readonly mod_revision?: unknown;
  };
  if (typeof revision !== 'number') return `${RELEASE_HEADER}: ${version}\r\n`;
  const isSingleKey = KEY_PATHS.has(path) && typeof modRevision === 'number';
  return `${isSingleKey ? `etag: "${modRevision}"\r\n` : ''}kv-revision: ${revision}\r\n`;
}
