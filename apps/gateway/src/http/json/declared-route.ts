/** Serves a route as it is declared: request, operation, then a JSON document or a problem. */
import { jsonParts, type MessageSchema, operationOf, type Route } from '@kvstore/api';
import type { Failure } from '@kvstore/contract';
import { writeProblem } from '@kvstore/nest-kit';
import {
  type Calls,
  type DeclaredName,
  type Endpoint,
  type InputOf,
  TransactionAnswer,
} from '@kvstore/service';
import { requireJson } from '../accept.ts';
import { explainCondition, presentTag } from '../conditions.ts';
import type { HttpCall } from '../http-call.ts';
import { answerJson } from '../json-answer.ts';
import { joinInTurns } from './join-in-turns.ts';
import { requestDecoder } from './request.ts';

const OF_ONE_KEY = '/api/v1/keys/{key=**}';

export function declaredRoute<Name extends DeclaredName | 'Transaction'>(
  calls: Calls,
  name: Name,
  route: Route,
): Endpoint<HttpCall> {
  const { request: schema, reply: replySchema } = operationOf(name);
  const decode = requestDecoder<InputOf<Name>>(schema, route);
  const fail = (call: HttpCall, why: Failure): void => answerProblem(call, why, route);
  return calls.endpoint('rest', name, {
    decode(call: HttpCall) {
      requireJson(call.field('accept'));
      return decode(call);
    },
    async encode({ request, reply }, output) {
      const document = await documentOf(replySchema, output, route);
      answerJson(request, reply, document, fieldsOf(output, route));
    },
    fail,
  });
}

/** A failed condition of one key is reported as on the routes of its value, with the present tag. */
export function answerProblem(call: HttpCall, why: Failure, { path }: Route): void {
  const { raw } = call.reply;
  if (raw.headersSent) return void raw.destroy();
  call.reply.hijack();
  const isOfKey = path === OF_ONE_KEY && why.code === 'CONDITION_FAILED' && why.http === undefined;
  const etag = isOfKey ? presentTag(why) : undefined;
  writeProblem(
    raw,
    isOfKey ? explainCondition(call, why) : why,
    call.requestId,
    etag ? { etag } : {},
  );
}

export function documentOf(
  schema: MessageSchema,
  reply: object,
  { answer }: Route,
): Promise<Uint8Array> {
  if (reply instanceof TransactionAnswer) return reply.json();
  if (answer === '') return joinInTurns(jsonParts(schema, reply));
  const inner = schema.byName.get(answer)?.type as MessageSchema;
  return joinInTurns(jsonParts(inner, (reply as Readonly<Record<string, object>>)[answer] ?? {}));
}

function fieldsOf(reply: object, { path }: Route): Readonly<Record<string, string | number>> {
  const { revision, mod_revision: modRevision = revision } = reply as {
    readonly revision?: unknown;
    readonly mod_revision?: unknown;
  };
  if (typeof revision !== 'number') return {};
  const isOfOneKey = path === OF_ONE_KEY && typeof modRevision === 'number';
  return { ...(isOfOneKey && { etag: `"${modRevision}"` }), 'kv-revision': revision };
}
