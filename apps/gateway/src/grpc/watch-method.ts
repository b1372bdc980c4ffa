/**
 * The gRPC `Watch` method. Each revision is sent as one message, which is encoded once for all
 * watchers of a range.
 */
import { decodeRequest, encodeMessage, streamOf } from '@kvstore/api';
import type { WatchedRevision } from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import type { StreamCall, StreamHandler } from '@kvstore/grpc';
import { REQUEST_ID_HEADER, requestIdOf } from '@kvstore/nest-kit';
import {
  encodeRevisionProtobuf,
  isOutage,
  PROTOBUF_FORMAT,
  type Service,
  type WatchConnection,
  type WatchOutput,
} from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import { identityOfCall } from '../tls/client-certificate.ts';
import { grpcFailure } from './grpc-failure.ts';

const { request: requestSchema, reply } = streamOf('Watch');

export function watchMethod({ calls, watches }: Service): StreamHandler {
  const begin = async (message: Buffer, call: StreamCall, output: StreamOutput): Promise<void> => {
    const sender = { ...identityOfCall(call), requestId: output.requestId, socket: call.socket };
    // The credentials are checked twice. This first check does any asynchronous work, such as
    // reading the access rules, and only an outage is handled here. `watches.watch` checks them
    // again, and reports and audits any other failure.
    const caller = await calls.authenticateWatcher(sender.credentials);
    if (call.isEnded) return;
    if (isFailure(caller) && isOutage(caller)) return output.end(caller, undefined);
    const watching = watches.watch('grpc', sender, decodeRequest(requestSchema, message), output);
    call.onDrain = () => watching.resume();
    call.onEnd = () => watching.close();
  };
  return (message, call) => {
    const output = new StreamOutput(call);
    begin(message, call, output).catch((error: unknown) =>
      output.end(calls.handleException(error, output.requestId), undefined),
    );
  };
}

class StreamOutput implements WatchOutput, WatchConnection {
  readonly format = PROTOBUF_FORMAT;
  readonly connection = this;
  readonly requestId: string;
  readonly #call: StreamCall;

  constructor(call: StreamCall) {
    this.#call = call;
    this.requestId = requestIdOf(call.metadata.get(REQUEST_ID_HEADER));
  }

  get unsentBytes(): number {
    return this.#call.bufferedBytes;
  }

  disconnect(): void {
    this.#call.abort();
  }

  open(revision: Revision, store?: string): void {
    this.#call.write(encodeMessage(reply, { revision, store }));
  }

  /**
   * Returns false to pause the watch until the stream drains. `renderCached` caches the encoded
   * message for all watchers.
   */
  changes(revision: WatchedRevision): boolean {
    return this.#call.write(revision.renderCached(encodeRevisionProtobuf));
  }

  progress(revision: Revision): void {
    // Skip the progress message if data is buffered, because that data will show the client that
    // the connection is alive.
    if (this.#call.bufferedBytes === 0) this.#call.write(encodeMessage(reply, { revision }));
  }

  /** The status names the last delivered revision, from which the client can continue. */
  end(why: Failure, revision: Revision | undefined): void {
    const extra = { ...why.extra, ...(revision !== undefined && { revision }) };
    this.#call.end(grpcFailure({ ...why, extra }, this.requestId));
  }
}
