/** The module for NestJS, in an application that Nest runs. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { InjectKv, kvHealth, KvModule, kvToken } from '@kvstore/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Test } from '@nestjs/testing';
import { gatewayForAllTests } from '../../apps/gateway/test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();
const address = () => gateway.address;

@Injectable()
class Carts {
  readonly kv: KvClient;
  @InjectKv('sessions') readonly sessions!: KvClient;

  constructor(kv: KvClient) {
    this.kv = kv;
  }
}

@Module({ providers: [Carts], exports: [Carts] })
class CartsModule {}

@Module({ providers: [{ provide: 'ADDRESS', useFactory: address }], exports: ['ADDRESS'] })
class SettingsModule {}

async function start(isGlobal = true) {
  @Module({
    imports: [
      KvModule.forRoot({ endpoints: address(), isGlobal }),
      KvModule.forRootAsync({
        name: 'sessions',
        imports: [SettingsModule],
        inject: ['ADDRESS'],
        useFactory: (endpoints: string) => ({ endpoints, namespace: 'sessions' }),
      }),
      CartsModule,
    ],
  })
  class AppModule {}
  return NestFactory.createApplicationContext(AppModule, { logger: false, abortOnError: false });
}

test('clients are injected by their class and by their name', async () => {
  const app = await start();
  const { kv, sessions } = app.get(Carts);
  await sessions.put('a', 'of sessions');
  expect(await kv.get('a')).toBeUndefined();
  expect((await app.get<KvClient>(kvToken('sessions')).get('a'))?.value).toBe('of sessions');
  await app.close();
});

test('a module that is not global is imported where it is used', async () => {
  await expect(start(false)).rejects.toThrow('KvClient');
});

test('watches, leases and locks end with the application', async () => {
  const app = await start();
  const { kv, sessions } = app.get(Carts);
  const watch = sessions.watch('');
  await watch.ready;
  const lease = await kv.lease('60s');
  await kv.put('online', 'x', { lease: lease.id });
  const lock = await kv.namespace('other').lock('job', { ttl: '60s' });
  const waits = kv.namespace('other').lock('job');
  const refused = expect(waits).rejects.toThrow('the client was closed');
  await app.close();
  expect(await watch.next()).toEqual({ value: undefined, done: true });
  await refused;
  expect(lock.signal.aborted).toBe(true);
  const after = new KvClient(address());
  expect(await after.get('online')).toBeUndefined();
  await (await after.namespace('other').lock('job', { wait: 0 })).release();
});

test('a client that a test provides stays open when the application closes', async () => {
  await using kv = new KvClient(address());
  const lock = await kv.lock('provided', { ttl: '1h' });
  const app = await Test.createTestingModule({
    imports: [KvModule.forRoot({ endpoints: address() })],
  })
    .overrideProvider(KvClient)
    .useValue(kv)
    .compile();
  await app.close();
  expect(lock.signal.aborted).toBe(false);
});

test('health says whether the store answers', async () => {
  expect(await kvHealth(new KvClient(address()))).toEqual({ kvstore: { status: 'up' } });
  const fetch = () => Promise.reject(new Error('gone'));
  const gone = new KvClient('gone', { fetch, retry: false });
  expect(await kvHealth(gone, 'sessions')).toEqual({
    sessions: { status: 'down', message: expect.stringContaining('gone') },
  });
});
