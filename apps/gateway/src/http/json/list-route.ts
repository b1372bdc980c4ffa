/** `GET /api/v1/keys`: a page as a JSON document, or the whole listing as a stream. */
import { operationOf, type Route } from '@kvstore/api';
import type { Failure } from '@kvstore/contract';
import type { Calls, Endpoint, InputOf } from '@kvstore/service';
import { preferredMediaType } from '../accept.ts';
import type { HttpCall } from '../http-call.ts';
import { answerProblem, declaredRoute } from './declared-route.ts';
import { STREAM_TYPE, streamEntries } from './entry-stream.ts';
import { requestDecoder } from './request.ts';

export function listRoute(calls: Calls, route: Route): Endpoint<HttpCall> {
  const decode = requestDecoder<InputOf<'List'>>(operationOf('List').request, route);
  const fail = (call: HttpCall, why: Failure): void => answerProblem(call, why, route);
  const pages = declaredRoute(calls, 'List', route);
  const stream = calls.endpoint('rest', 'ListAll', { decode, encode: streamEntries, fail }, 'list');
  return (call) => (wantsStream(call.field('accept')) ? stream(call) : pages(call));
}

/** A client gets a stream only if its `Accept` names the stream type explicitly. */
export function wantsStream(accept: string | undefined): boolean {
  return preferredMediaType(accept, [STREAM_TYPE, 'application/json']) === STREAM_TYPE;
}
