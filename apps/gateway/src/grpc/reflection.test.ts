import 'reflect-metadata';
import { Client, credentials } from '@grpc/grpc-js';
import type protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor.js';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

interface File {
  readonly name: string;
  readonly dependency: readonly string[];
  readonly messageType: readonly { readonly name: string }[];
  readonly service: readonly { readonly method: readonly { readonly name: string }[] }[];
}

const { FileDescriptorProto } = descriptor as unknown as Record<string, protobuf.Type>;
const same = (bytes: Buffer): Buffer => bytes;
let gateway: GatewayHarness;
let client: Client;

beforeAll(async () => {
  gateway = await new GatewayHarness().start();
  client = new Client(`127.0.0.1:${gateway.gateway.grpcPort}`, credentials.createInsecure());
});
afterAll(async () => {
  client.close();
  await gateway.close();
});

/**
 * `field` of ServerReflectionRequest: 3 asks for a file by its name, 4 for the file of a symbol.
 */
function ask(field: number, name: string): Promise<Buffer> {
  const path = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo';
  const call = client.makeBidiStreamRequest(path, same, same);
  const answer = new Promise<Buffer>((resolve, reject) => {
    call.on('data', resolve).on('error', reject);
  });
  call.write(Buffer.concat([Buffer.of((field << 3) | 2, name.length), Buffer.from(name)]));
  call.end();
  return answer;
}

/**
 * The answer repeats the request. After that comes `file_descriptor_response`, field 4, with the
 * files in field 1.
 */
async function filesOf(field: number, name: string): Promise<readonly File[]> {
  const { default: protobufjs } = await import('protobufjs/minimal.js');
  const reader = protobufjs.Reader.create(await ask(field, name));
  while (reader.uint32() >>> 3 !== 4) reader.skipType(2);
  const files = protobufjs.Reader.create(reader.bytes());
  const found: File[] = [];
  while (files.pos < files.len) {
    expect(files.uint32() >>> 3).toBe(1);
    found.push(FileDescriptorProto!.decode(files.bytes()) as unknown as File);
  }
  return found;
}

test('a method is found with everything that its file imports', async () => {
  const [file, ...imported] = await filesOf(4, 'kvstore.v1.KVStore.List');
  expect(file?.name).toBe('kvstore/v1/kvstore.proto');
  expect(file?.service[0]?.method.map(({ name }) => name)).toContain('List');
  expect(file?.messageType.map(({ name }) => name)).toContain('ListRequest');
  expect(imported.map(({ name }) => name)).toEqual(file?.dependency);
  const [timestamp] = await filesOf(3, 'google/protobuf/timestamp.proto');
  expect(timestamp?.messageType.map(({ name }) => name)).toEqual(['Timestamp']);
});

test('the health service is listed and found, and so are the details of errors', async () => {
  expect((await ask(7, '')).includes('grpc.health.v1.Health')).toBe(true);
  const [health] = await filesOf(4, 'grpc.health.v1.Health.Check');
  expect(health?.service[0]?.method.map(({ name }) => name)).toEqual(['Check', 'List', 'Watch']);
  for (const detail of ['ErrorInfo', 'RetryInfo']) {
    const files = await filesOf(4, `google.rpc.${detail}`);
    const messages = files.flatMap(({ messageType }) => messageType.map(({ name }) => name));
    expect(messages).toEqual(['ErrorInfo', 'RetryInfo', 'Duration']);
  }
});

test('an unknown name is reported as an error within the stream', async () => {
  expect((await ask(4, 'kvstore.v1.None')).includes('not found: kvstore.v1.None')).toBe(true);
  expect((await ask(5, '')).includes('not found')).toBe(true);
});
