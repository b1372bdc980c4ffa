/** `Watch`: each revision is one message, which is encoded once for all watchers of a range. */
import { decodeMessage, encodeMessage, streamOf } from '@kvstore/api';
import type { WatchedRevision } from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import type { StreamCall, StreamHandler } from '@kvstore/grpc';
import { REQUEST_ID_HEADER, requestIdOf } from '@kvstore/nest-kit';
import {
  asMessage,
  type Before,
  eventsOf,
  isOutage,
  messageOf,
  type Service,
  type WatchOutput,
} from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import { originOfCall } from '../tls/client-certificate.ts';
import { grpcFailure } from './grpc-failure.ts';

const { request: asked, reply } = streamOf('Watch');

export function watchMethod({ calls, watches }: Service): StreamHandler {
  const begin: StreamHandler = (message, call) => {
    const output = new StreamOutput(call);
    try {
      const { requestId } = output;
      const sender = { ...originOfCall(call), requestId, socket: call.socket };
      const request = decodeMessage(asked, message);
      const watching = watches.watch('grpc', sender, request, output);
      call.onDrain = () => {
        output.goOn();
        watching.resume();
      };
      call.onEnd = () => watching.close();
    } catch (error) {
      output.end(calls.failureOf(error, output.requestId), undefined);
    }
  };
  return (message, call) => {
    call.run(async () => {
      const caller = await calls.authenticateWatcher(originOfCall(call).credentials);
      if (call.isEnded) return;
      // Other refusals are reported and audited when the watch begins.
      if (isFailure(caller) && isOutage(caller)) new StreamOutput(call).end(caller, undefined);
      else begin(message, call);
    });
  };
}

/**
 * Most clients have windows smaller than a large value, so a call is often full for a moment. Then
 * the next revision waits here, and the watch need not read it again for each client.
 */
class StreamOutput implements WatchOutput {
  readonly requestId: string;
  readonly #call: StreamCall;
  #isFull = false;
  #next: { readonly revision: WatchedRevision; readonly before: Before | undefined } | undefined;
  #given: Revision | undefined;

  constructor(call: StreamCall) {
    this.#call = call;
    this.requestId = requestIdOf(call.metadata.get(REQUEST_ID_HEADER));
  }

  open(revision: Revision, store?: string): void {
    this.#given = revision;
    this.#call.write(encodeMessage(reply, { revision, store }));
  }

  changes(revision: WatchedRevision, before?: Before): boolean {
    if (this.#isFull) this.#next = { revision, before };
    else this.#give(revision, before);
    return this.#next === undefined;
  }

  /** The call has room again. */
  goOn(): void {
    this.#isFull = false;
    const next = this.#next;
    this.#next = undefined;
    if (next !== undefined) this.#give(next.revision, next.before);
  }

  progress(revision: Revision): void {
    // Waiting data also shows the client that the connection is alive.
    if (this.#call.bufferedBytes === 0 && this.#next === undefined)
      this.#call.write(messageOf(revision, []));
  }

  /** The status names the last delivered revision, from which the client can continue. */
  end(why: Failure, told: Revision | undefined): void {
    const revision = this.#next === undefined ? told : this.#given;
    const extra = { ...why.extra, ...(revision !== undefined && { revision }) };
    this.#call.end(grpcFailure({ ...why, extra }, this.requestId));
  }

  #give(revision: WatchedRevision, before: Before | undefined): void {
    this.#given = revision.revision;
    this.#isFull = !this.#call.write(
      before === undefined
        ? revision.as(asMessage)
        : messageOf(revision.revision, eventsOf(revision, before)),
    );
  }
}
