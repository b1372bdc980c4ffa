/**
 * `GET /api/v1/watch/{prefix}`: changes as server-sent events.
 *
 * A refused watch normally gets an HTTP error. But a browser's EventSource stops reconnecting after
 * one, so some temporary refusals are sent as an event instead (`shouldReconnect`).
 */
import { isOutage, isStoreId, Service, type WatchCall } from '@kvstore/service';
import { Controller, Get, Inject, Req, Res } from '@nestjs/common';
import { type Route, type StreamRequestOf, streamOf } from '@kvstore/api';
import { type Failure, failure, FailureException, isFailure, refuse } from '@kvstore/contract';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import { isCount } from '@kvstore/std';
import { HttpCall } from '../http-call.ts';
import { requestDecoder } from '../json/request.ts';
import { queryOf } from '../request-target.ts';
import { ENDED_ID, EventStream } from './event-stream.ts';

const { request: requestSchema, routes } = streamOf('Watch');
const decode = requestDecoder<StreamRequestOf<'Watch'>>(requestSchema, routes[0] as Route);

const CHANGES_ARE_MISSING = failure(
  'REVISION_COMPACTED',
  'This watch has ended, because history no longer has its next changes. Add current=true to its URL: it then starts over with the present keys.',
);

@Controller('api/v1/watch')
export class WatchController {
  readonly #service: Service;

  constructor(@Inject(Service) service: Service) {
    this.#service = service;
  }

  /** Refuses plain requests. WebSockets arrive as `upgrade` and never get here. */
  @Get()
  refuse(): never {
    refuse(
      'This path only accepts WebSocket connections. For server-sent events, use /api/v1/watch/ followed by a prefix, which may be empty.',
    );
  }

  @Get('*')
  async watch(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    if (request.raw.headers.upgrade === 'websocket') {
      refuse(
        'This path serves server-sent events. For a WebSocket, connect to /api/v1/watch and send the prefix in a message.',
      );
    }
    const call = new HttpCall(request, reply);
    // Detect `?key=` in the URL, so that the watch can refuse it. After decoding, an empty key
    // looks like a missing one.
    const hasEmptyKey = new URLSearchParams(queryOf(call.target)).get('key') === '';
    const watchRequest = { ...withLastEvent(await decode(call), request), hasEmptyKey };
    // Resolves to the failure if the watch is refused, and to undefined once the stream has begun
    // or the client has left.
    const openedOrRefused = Promise.withResolvers<Failure | undefined>();
    const output = new EventStream(request, reply, openedOrRefused.resolve, {
      // A watch with `current` begins with a snapshot of the existing keys. Its event ids also name
      // the store.
      hasStoreInIds: watchRequest.current,
      valueForm: call.valueForm,
    });
    const { calls, watches } = this.#service;
    const caller = await calls.authenticateWatcher(call.credentials);
    if (reply.raw.destroyed) return;
    // `caller` is needed only to detect an outage. `watches.watch` gets the credentials through
    // `call`, and reports all other authentication failures.
    if (isFailure(caller) && isOutage(caller)) openedOrRefused.resolve(caller);
    else {
      const watching = watches.watch('sse', call, watchRequest, output, call.timeoutMs);
      reply.raw
        .on('drain', () => watching.resume())
        .on('close', () => {
          watching.close();
          openedOrRefused.resolve(undefined);
        });
    }
    const refusal = await openedOrRefused.promise;
    if (refusal === undefined) return;
    const isResuming = 'last-event-id' in request.raw.headers;
    if (!shouldReconnect(refusal, isResuming, watchRequest.current))
      throw new FailureException(refusal);
    output.askToReconnect(refusal);
  }
}

/**
 * Whether to report a refusal as an event of the stream, instead of as an HTTP error.
 *
 * During an outage, a client that is resuming or has asked for a snapshot gets an event. Other
 * clients need the HTTP status, for example to try another gateway.
 */
function shouldReconnect(refusal: Failure, isResuming: boolean, wantsSnapshot: boolean): boolean {
  if (isOutage(refusal)) return isResuming || wantsSnapshot;
  // The previous watch of a resuming client may still count toward the user's limit.
  return isResuming && refusal.code === 'RATE_LIMITED';
}

/**
 * Resumes from `Last-Event-ID`, which a browser sends when it reconnects. The header is more recent
 * than the revision or time in the URL.
 */
function withLastEvent(message: StreamRequestOf<'Watch'>, { raw }: HttpRequest): WatchCall {
  const last = raw.headers['last-event-id'];
  if (typeof last !== 'string' || last === '') return message;
  if (last === ENDED_ID) throw new FailureException(CHANGES_ARE_MISSING);
  // An event id is `REVISION` or `REVISION@STORE_ID`.
  const [, digits, store] = /^(\d{1,16})(?:@(.*))?$/.exec(last) ?? [];
  const revision = Number(digits);
  if (isCount(revision) && (store === undefined || isStoreId(store))) {
    return { ...message, time: '', from_revision: revision, from_store: store };
  }
  refuse('Last-Event-ID is not a valid revision.');
}
