/**
 * Serves a route from its API declaration: decodes the request, runs the operation, and sends a
 * JSON reply or a problem document.
 */
import { operationOf, type Route } from '@kvstore/api';
import type { Failure } from '@kvstore/contract';
import { writeProblem } from '@kvstore/nest-kit';
import type { Calls, DeclaredName, Endpoint, InputOf } from '@kvstore/service';
import { requireJson } from '../accept.ts';
import { withWeakTagHint, currentEntityTag } from '../conditions.ts';
import type { HttpCall } from '../http-call.ts';
import { NodeExchange } from '../keys/key-exchange.ts';
import { MERGE_PATCH_TYPE } from './patch-body.ts';
import { requestDecoder } from './request.ts';
import { KEY_PATHS, replySender } from './send-reply.ts';

export function declaredRoute<Name extends DeclaredName | 'List' | 'Transaction'>(
  calls: Calls,
  name: Name,
  route: Route,
): Endpoint<HttpCall> {
  const { request: schema } = operationOf(name);
  const send = replySender(name, route);
  const decodeRequest = requestDecoder<InputOf<Name>>(schema, route);
  const fail = (call: HttpCall, why: Failure): void => answerProblem(call, why, route);
  return calls.endpoint('rest', name, {
    decode(call: HttpCall) {
      requireJson(call.field('accept'));
      return decodeRequest(call);
    },
    encode: ({ request, reply, valueForm }, output, _input, context) =>
      send(new NodeExchange(request, reply), output, context, valueForm),
    fail,
  });
}

/**
 * Sends a problem document. If a condition on a single key failed, the response includes the key's
 * current `ETag`, so that the client can retry.
 */
export function answerProblem(call: HttpCall, why: Failure, { path, method }: Route): void {
  const { raw } = call.reply;
  // Once the response has begun, only a broken connection can signal the failure.
  if (raw.headersSent) return void raw.destroy();
  // Take the response over from Fastify, to write it directly.
  call.reply.hijack();
  // A failed precondition has the default status 412. If `why.http` sets another status, the
  // failure is not about a precondition.
  const isKeyConditionFailure =
    KEY_PATHS.has(path) && why.code === 'CONDITION_FAILED' && why.http === undefined;
  const etag = isKeyConditionFailure ? currentEntityTag(why) : undefined;
  const isPatch = method === 'PATCH' && KEY_PATHS.has(path);
  writeProblem(raw, isKeyConditionFailure ? withWeakTagHint(call, why) : why, call.requestId, {
    ...(etag && { etag }),
    ...(isPatch && { 'accept-patch': MERGE_PATCH_TYPE }),
  });
}
