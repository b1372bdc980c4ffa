/** Health checks by a client with the official messages of the gRPC project. */
import 'reflect-metadata';
import { Client, credentials, status, type ServiceError } from '@grpc/grpc-js';
import { service } from 'grpc-health-check';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

const KVSTORE = 'kvstore.v1.KVStore';
let gateway: GatewayHarness;
let client: Client;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
  client = new Client(`127.0.0.1:${gateway.gateway.grpcPort}`, credentials.createInsecure());
});
afterEach(async () => {
  client.close();
  await gateway.close();
});

function ask(name: 'Check' | 'List', request: object): Promise<object | undefined> {
  const { path, requestSerialize, responseDeserialize } = service[name]!;
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      (error, answer) => (error === null ? resolve(answer) : reject(error)),
    );
  });
}

function watch(name: string) {
  const { path, requestSerialize, responseDeserialize } = service['Watch']!;
  const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, {
    service: name,
  });
  const end = new Promise<number>((resolve) => {
    call.on('error', ({ code }: ServiceError) => resolve(code));
  });
  const told = call.iterator({ destroyOnReturn: false });
  return { call, end, next: async () => (await told.next()).value as object };
}

test('each service reports the health of the port, and unknown services have none', async () => {
  for (const name of ['', KVSTORE]) {
    expect(await ask('Check', { service: name })).toEqual({ status: 'SERVING' });
  }
  expect(await ask('List', {})).toEqual({
    statuses: { '': { status: 'SERVING' }, [KVSTORE]: { status: 'SERVING' } },
  });
  await expect(ask('Check', { service: 'none' })).rejects.toMatchObject({
    code: status.NOT_FOUND,
    details: 'Health status unknown for service none',
  });
});

test('a watcher receives the current health and each change', async () => {
  const [port, store, none] = [watch(''), watch(KVSTORE), watch('none')];
  for (const each of [port, store]) expect(await each.next()).toEqual({ status: 'SERVING' });
  expect(await none.next()).toEqual({ status: 'SERVICE_UNKNOWN' });
  port.call.cancel();
  expect(await port.end).toBe(status.CANCELLED);
  gateway.client.notReadyReason = 'no leader';
  expect(await store.next()).toEqual({ status: 'NOT_SERVING' });
  expect(await ask('Check', { service: '' })).toEqual({ status: 'NOT_SERVING' });
  gateway.client.notReadyReason = undefined;
  expect(await store.next()).toEqual({ status: 'SERVING' });
});

test('a malformed message is INVALID_ARGUMENT', async () => {
  const same = (bytes: Buffer): Buffer => bytes;
  for (const name of ['Check', 'Watch'] as const) {
    const call = client.makeServerStreamRequest(
      service[name]!.path,
      same,
      same,
      Buffer.from([0x0a, 9]),
    );
    const { code } = await new Promise<ServiceError>((resolve) => call.on('error', resolve));
    expect(code).toBe(status.INVALID_ARGUMENT);
  }
});
