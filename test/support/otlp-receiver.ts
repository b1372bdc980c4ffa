/** A receiver of traces over HTTP and gRPC, with the fields of OTLP that the store sends. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Server, ServerCredentials, type UntypedHandleCall } from '@grpc/grpc-js';
import protobuf from 'protobufjs';

const EXPORT = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
const REQUEST = protobuf
  .parse(
    `syntax = "proto3";
    message Request { repeated OfResource resources = 1; }
    message OfResource { repeated OfScope scopes = 2; }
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
}

export async function startReceiver() {
  const spans: ReceivedSpan[] = [];
  const server = createServer(async (request, response) => {
    const body = await buffer(request);
    if (request.url !== '/v1/traces') return void response.writeHead(404).end();
    spans.push(...spansIn(body));
    response.writeHead(200, { 'content-type': 'application/x-protobuf' }).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = (): void => server.close().closeAllConnections();
  return { spans, close, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

export async function startGrpcReceiver() {
  const spans: ReceivedSpan[] = [];
  const server = new Server();
  const take = (
    { request }: { request: Buffer },
    answer: (error: null, reply: Buffer) => void,
  ): void => {
    spans.push(...spansIn(request));
    answer(null, Buffer.alloc(0));
  };
  const same = (bytes: Buffer): Buffer => bytes;
  server.register(EXPORT, take as UntypedHandleCall, same, same, 'unary');
  const port = await promisify(server.bindAsync.bind(server))(
    '127.0.0.1:0',
    ServerCredentials.createInsecure(),
  );
  return { spans, close: () => server.forceShutdown(), url: `http://127.0.0.1:${port}` };
}

function spansIn(body: Buffer): readonly ReceivedSpan[] {
  const { resources } = REQUEST.toObject(REQUEST.decode(body), {
    longs: Number,
    defaults: true,
  }) as {
    resources: { scopes: { spans: WireSpan[] }[] }[];
  };
  const hex = (bytes: Buffer): string => Buffer.from(bytes).toString('hex');
  return resources
    .flatMap(({ scopes }) => scopes.flatMap(({ spans }) => spans))
    .map(({ trace, id, parent, name, state, start, end, attributes }) => ({
      ...{ trace: hex(trace), id: hex(id), parent: hex(parent), name, state },
      ...{ startMs: start / 1e6, endMs: end / 1e6 },
      attributes: Object.fromEntries(
        attributes.map(({ key, value }) => [key, value.text ?? value.number]),
      ),
    }));
}
