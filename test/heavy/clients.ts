/**
 * Sends any operation in any protocol. A call resolves if the store has answered, or has refused with a
 * documented code. It rejects for everything else: INTERNAL, an unknown code, a broken connection.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  Client,
  type ClientReadableStream,
  compressionAlgorithms,
  credentials,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import type { OperationName } from '@kvstore/api';
import {
  decodeJson,
  encodeProtobuf,
  layoutOf,
  type MethodName,
  methods,
} from '@kvstore/features/etcd/api';
import { errorDetails } from '../../apps/gateway/test-support/grpc-client.ts';
import { loadProto } from '../../apps/gateway/test-support/service-definition.ts';
import { root } from '../support/member.ts';
import type { Addresses } from './capped-store.ts';
import { graphqlRequest } from './graphql-request.ts';
import { type HttpRequest, sendHttp } from './http-request.ts';
import { type Fields, restRequest } from './rest-request.ts';

export const PROTOCOLS = ['REST', 'gRPC', 'GraphQL'] as const;
export const ETCD_PROTOCOLS = ['etcd gRPC', 'etcd JSON'] as const;
export type Protocol = (typeof PROTOCOLS)[number] | 'gRPC with gzip';
export type EtcdProtocol = (typeof ETCD_PROTOCOLS)[number];

export interface Answer {
  /** `OK`, a code of the error table, or the name of a gRPC status where there is no such code. */
  readonly code: string;
  /** The start of an HTTP body, or the message of a gRPC error. */
  readonly text: string;
}

const ERROR_PAGE = readFileSync(join(root, 'docs/reference/errors.md'), 'utf8');
/** Longer than the store's longest time limit. */
const DEADLINE_MS = 300_000;
const { service } = loadProto();
const BYTES_FIELDS = new Set(['value', 'if_value_match']);
const same = (bytes: Buffer): Buffer => bytes;

export class Clients {
  readonly addresses: Addresses;
  readonly #grpc: Client;
  readonly #gzip: Client;
  readonly #etcd: Client;

  constructor(addresses: Addresses) {
    this.addresses = addresses;
    this.#grpc = channelTo(addresses.grpc);
    this.#gzip = channelTo(addresses.grpc, compressionAlgorithms.gzip);
    this.#etcd = channelTo(new URL(addresses.etcd).host);
  }

  /** An operation that GraphQL does not have is sent in REST. */
  send(protocol: Protocol, name: OperationName, request: Fields): Promise<Answer> {
    if (protocol === 'gRPC') return unary(this.#grpc, grpcCall(name, request));
    if (protocol === 'gRPC with gzip') return unary(this.#gzip, grpcCall(name, request));
    const inGraphql = protocol === 'GraphQL' ? graphqlRequest(name, request) : undefined;
    return this.sendHttp(inGraphql ?? restRequest(name, request));
  }

  async sendHttp(request: HttpRequest): Promise<Answer> {
    const { status: httpStatus, text } = await sendHttp(this.addresses.rest, request);
    if (httpStatus < 400 && !text.startsWith('{"errors"')) return { code: 'OK', text };
    return documented(/"code": ?"(\w+)"/.exec(text)?.[1], text);
  }

  /** `request` is in etcd's JSON form. */
  async sendEtcd(protocol: EtcdProtocol, name: MethodName, request: Fields): Promise<Answer> {
    if (protocol === 'etcd gRPC') return unary(this.#etcd, etcdCall(name, request));
    const { status: httpStatus, text } = await sendHttp(
      this.addresses.etcd,
      etcdPost(name, request),
    );
    if (httpStatus < 400) return { code: 'OK', text };
    return statusAnswer((JSON.parse(text) as { code: status }).code, text);
  }

  /** For a request that must succeed. Returns its reply. */
  async require<Reply = Fields>(name: OperationName, request: Fields): Promise<Reply> {
    const { code, text } = await this.send('REST', name, request);
    if (code !== 'OK') throw new Error(`${name} was refused: ${text}`);
    return JSON.parse(text || '{}') as Reply;
  }

  watch(request: Fields): ClientReadableStream<Buffer> {
    const { path, message } = grpcCall('Watch', request);
    return this.#grpc.makeServerStreamRequest(path, same, same, message);
  }

  streamEtcd(name: MethodName, request: Fields): ClientReadableStream<Buffer> {
    const { path, message } = etcdCall(name, request);
    return this.#etcd.makeServerStreamRequest(path, same, same, message);
  }

  close(): void {
    for (const client of [this.#grpc, this.#gzip, this.#etcd]) client.close();
  }
}

export function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

/** The keys with a prefix that ends in a slash, as a range of etcd. */
export function etcdRange(prefix: string): Fields {
  return { key: base64(prefix), range_end: base64(`${prefix.slice(0, -1)}0`) };
}

export function etcdPost(name: MethodName, request: Fields): HttpRequest {
  return {
    method: 'POST',
    target: `/v3/${methods[name].routes[0]}`,
    body: JSON.stringify(request),
  };
}

interface GrpcCall {
  readonly path: string;
  readonly message: Buffer;
}

function channelTo(host: string, compression = compressionAlgorithms.identity): Client {
  return new Client(host, credentials.createInsecure(), {
    'grpc.max_receive_message_length': -1,
    'grpc.default_compression_algorithm': compression,
    'grpc.enable_retries': 0,
  });
}

function grpcCall(name: string, request: Fields): GrpcCall {
  const { path, requestSerialize } = service[name]!;
  return { path, message: requestSerialize(withBytes(request) as object) };
}

function withBytes(value: unknown, name = ''): unknown {
  if (typeof value === 'string' && BYTES_FIELDS.has(name)) return Buffer.from(value);
  if (Array.isArray(value)) return value.map((item) => withBytes(item));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, withBytes(each, key)]),
  );
}

function etcdCall(name: MethodName, request: Fields): GrpcCall {
  const layout = layoutOf(methods[name].request);
  const message = encodeProtobuf(layout, decodeJson(layout, JSON.stringify(request)));
  return { path: `/${methods[name].service}/${name}`, message };
}

async function unary(client: Client, { path, message }: GrpcCall): Promise<Answer> {
  const error = await new Promise<ServiceError | null>((resolve) => {
    client.makeUnaryRequest(
      path,
      same,
      same,
      message,
      { deadline: Date.now() + DEADLINE_MS },
      resolve,
    );
  });
  if (error === null) return { code: 'OK', text: '' };
  if (error.metadata.get('grpc-status-details-bin').length > 0) {
    return documented(errorDetails(error).reason, error.details);
  }
  return statusAnswer(error.code, error.details);
}

function documented(code: string | undefined, text: string): Answer {
  if (code !== undefined && code !== 'INTERNAL' && ERROR_PAGE.includes(code)) return { code, text };
  throw new Error(`no documented refusal: ${code} ${text.slice(0, 500)}`);
}

/** The client generates these statuses when a connection breaks. etcd's errors have a prefix. */
function statusAnswer(code: status, text: string): Answer {
  const mayBeBroken = [status.UNAVAILABLE, status.CANCELLED, status.DEADLINE_EXCEEDED].includes(
    code,
  );
  if (code === status.INTERNAL || (mayBeBroken && !text.includes('etcdserver:'))) {
    throw new Error(`no documented refusal: ${status[code]} ${text}`);
  }
  return { code: status[code], text };
}
