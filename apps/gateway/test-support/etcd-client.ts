/**
 * A gRPC client built from the proto files of the package `etcd3`. Bytes are base64, and 64-bit
 * numbers are strings.
 */
import { createRequire } from 'node:module';
import { Client, type ClientDuplexStream, credentials, Metadata } from '@grpc/grpc-js';
import { loadSync, type MethodDefinition } from '@grpc/proto-loader';

/** A response, or `code` and `error`. */
// oxlint-disable-next-line no-explicit-any
export type EtcdAnswer = Record<string, any>;

const PROTO = createRequire(import.meta.url).resolve('etcd3/proto/rpc.proto');
const services = loadSync(PROTO, { keepCase: true, longs: String, bytes: String });

export class EtcdClient {
  readonly #client: Client;

  constructor(url: string, security = credentials.createInsecure()) {
    this.#client = new Client(new URL(url).host, security, {
      'grpc.max_receive_message_length': -1,
    });
  }

  call(name: string, request: object = {}, token?: string): Promise<EtcdAnswer> {
    const { path, requestSerialize: encode, responseDeserialize: decode } = methodOf(name);
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(
        path,
        encode,
        decode,
        request,
        metadataOf(token),
        { deadline: Date.now() + 60_000 },
        (error, response) => resolve(response ?? { code: error?.code, error: error?.details }),
      );
    });
  }

  stream(name: string, token?: string): ClientDuplexStream<object, EtcdAnswer> {
    const { path, requestSerialize: encode, responseDeserialize: decode } = methodOf(name);
    return this.#client.makeBidiStreamRequest(path, encode, decode, metadataOf(token));
  }

  /** Sends a keep-alive for each id, half-closes the stream, and returns the responses. */
  keepAlive(ids: readonly unknown[], token?: string): Promise<EtcdAnswer[]> {
    const stream = this.stream('LeaseKeepAlive', token);
    for (const ID of ids) stream.write({ ID });
    return stream.end().toArray() as Promise<EtcdAnswer[]>;
  }

  close(): void {
    this.#client.close();
  }
}

function methodOf(name: string): MethodDefinition<object, EtcdAnswer> {
  const service = Object.values(services).find((each) => name in each);
  return (service as Record<string, never>)[name] as never;
}

function metadataOf(token: string | undefined): Metadata {
  return Metadata.fromHttp2Headers(token === undefined ? {} : { token });
}
