/** A receiver of traces over HTTP and gRPC, with the fields of OTLP that the store sends. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { type Metadata, Server, ServerCredentials, type UntypedHandleCall } from '@grpc/grpc-js';
import protobuf from 'protobufjs';

const EXPORT = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
const REQUEST = protobuf
  .parse(
    `syntax = "proto3";
    message Request { repeated OfResource resources = 1; }
    message OfResource { Resource resource = 1; repeated OfScope scopes = 2; }
    message Resource { repeated Attribute attributes = 1; }
    message OfScope { repeated Span spans = 2; }
    message Span {
      bytes trace = 1; bytes id = 2; string state = 3; bytes parent = 4; string name = 5;
      fixed64 start = 7; fixed64 end = 8; repeated Attribute attributes = 9;
    }
    message Attribute { string key = 1; Value value = 2; }
    message Value { oneof of { string text = 1; int64 number = 3; } }`,
  )
  .root.lookupType('Request');

interface WireSpan
  extends Record<'trace' | 'id' | 'parent', Buffer>, Record<'name' | 'state', string> {
  readonly start: number;
  readonly end: number;
  readonly attributes: readonly { key: string; value: { text?: string; number?: number } }[];
}

export interface ReceivedSpan extends Record<'trace' | 'id' | 'parent' | 'name' | 'state', string> {
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: Readonly<Record<string, string | number | undefined>>;
  readonly resource: ReceivedSpan['attributes'];
}

interface ReceivedRequest {
  readonly path: string | undefined;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Buffer;
}

/** The values are PEM text. A receiver with TLS requires a client certificate of `ca`. */
type ReceiverTls = Readonly<Record<'ca' | 'cert' | 'key', string>>;

/** A request in JSON is recorded, but not decoded into `spans`. It gets `jsonAnswer`. */
export async function startReceiver(tls?: ReceiverTls, jsonAnswer = {}) {
  const spans: ReceivedSpan[] = [];
  const requests: ReceivedRequest[] = [];
  const take: RequestListener = async (request, response) => {
    const { url: path, headers } = request;
    const sent = await buffer(request);
    const body = headers['content-encoding'] === 'gzip' ? gunzipSync(sent) : sent;
    requests.push({ path, headers, body });
    if (path !== '/v1/traces') return void response.writeHead(404).end();
    if (headers['content-type'] === 'application/json')
      return void response.end(JSON.stringify(jsonAnswer));
    spans.push(...spansIn(body));
    response.writeHead(200, { 'content-type': 'application/x-protobuf' }).end();
  };
  const server = tls ? createTlsServer({ ...tls, requestCert: true }, take) : createServer(take);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = (): void => server.close().closeAllConnections();
  return { spans, requests, close, url: urlOf((server.address() as AddressInfo).port, tls) };
}

export async function startGrpcReceiver(tls?: ReceiverTls) {
  const spans: ReceivedSpan[] = [];
  const requests: ReceivedRequest[] = [];
  const server = new Server();
  const take = (
    { request, metadata }: { request: Buffer; metadata: Metadata },
    answer: (error: null, reply: Buffer) => void,
  ): void => {
    requests.push({ path: EXPORT, headers: metadata.getMap(), body: request });
    spans.push(...spansIn(request));
    answer(null, Buffer.alloc(0));
  };
  const same = (bytes: Buffer): Buffer => bytes;
  server.register(EXPORT, take as UntypedHandleCall, same, same, 'unary');
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', credentialsOf(tls));
  return { spans, requests, close: () => server.forceShutdown(), url: urlOf(port, tls) };
}

function credentialsOf(tls: ReceiverTls | undefined): ServerCredentials {
  if (tls === undefined) return ServerCredentials.createInsecure();
  const pair = { cert_chain: Buffer.from(tls.cert), private_key: Buffer.from(tls.key) };
  return ServerCredentials.createSsl(Buffer.from(tls.ca), [pair], true);
}

function urlOf(port: number, tls: ReceiverTls | undefined): string {
  return `${tls ? 'https' : 'http'}://127.0.0.1:${port}`;
}

function spansIn(body: Buffer): readonly ReceivedSpan[] {
  const { resources } = REQUEST.toObject(REQUEST.decode(body), {
    longs: Number,
    defaults: true,
  }) as {
    resources: { resource: Pick<WireSpan, 'attributes'>; scopes: { spans: WireSpan[] }[] }[];
  };
  const hex = (bytes: Buffer): string => Buffer.from(bytes).toString('hex');
  return resources.flatMap(({ resource, scopes }) =>
    scopes
      .flatMap(({ spans }) => spans)
      .map((span) => ({
        trace: hex(span.trace),
        id: hex(span.id),
        parent: hex(span.parent),
        name: span.name,
        state: span.state,
        startMs: span.start / 1e6,
        endMs: span.end / 1e6,
        attributes: attributesOf(span),
        resource: attributesOf(resource),
      })),
  );
}

function attributesOf({ attributes }: Pick<WireSpan, 'attributes'>): ReceivedSpan['attributes'] {
  return Object.fromEntries(attributes.map(({ key, value }) => [key, value.text ?? value.number]));
}
