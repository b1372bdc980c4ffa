/** gRPC with grpc-js, and one connection at a time. It moves to the next gateway when one fails. */
import { type ChannelCredentials, Client, Metadata, type ServiceError } from '@grpc/grpc-js';
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import { errorDetails } from '../../../../apps/gateway/test-support/grpc-client.ts';
import { loadProto } from '../../../../apps/gateway/test-support/service-definition.ts';
import {
  CallError,
  ConnectionRefused,
  ENUM_FIELDS,
  mapMembers,
  NO_ANSWER,
  type WatchReply,
  type WatchRequest,
  type Wire,
} from './wire.ts';

interface GrpcWireOptions {
  readonly addresses: () => readonly string[];
  readonly security: ChannelCredentials;
  readonly authorization: string | undefined;
  /** The index of the first address. */
  readonly turn: number;
}

const CHANNEL_OPTIONS = {
  // Reconnect quickly to a restarted gateway. By default the library backs off for seconds.
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.min_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 200,
  // Gives each caller its own connection, as if it ran on another machine.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.max_receive_message_length': -1,
  'grpc.ssl_target_name_override': 'localhost',
};

const { service } = loadProto();

export class GrpcWire implements Wire {
  readonly #options: GrpcWireOptions;
  readonly #clients = new Map<string, Client>();
  readonly #metadata = new Metadata();
  #turn: number;

  constructor(options: GrpcWireOptions) {
    this.#options = options;
    this.#turn = options.turn;
    if (options.authorization) this.#metadata.set('authorization', options.authorization);
  }

  call<Name extends OperationName>(name: Name, request: RequestOf<Name>, timeoutMs: number) {
    const { path, requestSerialize, responseDeserialize } = service[name]!;
    const turn = this.#turn;
    return new Promise<ReplyOf<Name>>((resolve, reject) => {
      this.#client().makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        toMessage(request),
        this.#metadata,
        { deadline: Date.now() + timeoutMs },
        (error, reply) =>
          error ? reject(this.#failure(error, turn)) : resolve(toJson(reply) as ReplyOf<Name>),
      );
    });
  }

  async *watch(request: WatchRequest, signal: AbortSignal) {
    const { path, requestSerialize, responseDeserialize } = service['Watch']!;
    const turn = this.#turn;
    const stream = this.#client().makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      this.#metadata,
    );
    signal.addEventListener('abort', () => stream.cancel());
    try {
      for await (const reply of stream) yield toJson(reply) as WatchReply;
    } catch (error) {
      throw this.#failure(error as ServiceError, turn);
    }
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }

  #client(): Client {
    const addresses = this.#options.addresses();
    const address = addresses[this.#turn % addresses.length] as string;
    const client =
      this.#clients.get(address) ?? new Client(address, this.#options.security, CHANNEL_OPTIONS);
    this.#clients.set(address, client);
    return client;
  }

  #failure(error: ServiceError, turn: number): CallError {
    // A status that the library has made itself has no details.
    if (error.metadata?.get('grpc-status-details-bin').length > 0) {
      const { reason, metadata } = errorDetails(error);
      return new CallError(reason, error.message, metadata);
    }
    this.#turn = turn + 1;
    return error.details?.startsWith('No connection established')
      ? new ConnectionRefused(error.message)
      : new CallError(NO_ANSWER, error.message);
  }
}

function toMessage(request: object): object {
  return mapMembers(request, (name, value) => {
    if (typeof value !== 'string') return [name, value];
    if (ENUM_FIELDS.has(name)) return [name, value.toUpperCase()];
    return [name, name === 'value' || name === 'if_value_match' ? Buffer.from(value) : value];
  }) as object;
}

function toJson(reply: unknown): unknown {
  return mapMembers(reply, (name, value) => [name, Buffer.isBuffer(value) ? String(value) : value]);
}
