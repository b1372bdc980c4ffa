/** NestJS microservices that consume a sink of a real node. */
import 'reflect-metadata';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { type Change, type KvSinkOptions, KvSinkServer } from '@kvstore/client/nest-microservice';
import { eventually, longTest } from '@kvstore/testing';
import { Controller, type INestMicroservice, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { EventPattern } from '@nestjs/microservices';
import { servicesOf } from '../compose/services.ts';
import { killLeftovers, Member, root } from '../support/member.ts';
import { Program } from '../support/program.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const PATIENCE_MS = 60_000;
const directory = temporaryDirectory();
const apps: INestMicroservice[] = [];
let node: Member;
let kv: KvClient;

beforeAll(async () => {
  node = await Member.start({ dataDir: directory.path });
  kv = new KvClient(node.rest, { timeout: '60s' });
});
afterEach(() => Promise.all(apps.splice(0).map((app) => app.close())));
afterAll(async () => {
  await kv.close();
  await killLeftovers();
  directory.remove();
});

async function serve(options: KvSinkOptions, pattern: string, handle: (change: Change) => unknown) {
  @Controller()
  class Handlers {
    @EventPattern(pattern)
    async onChange(change: Change): Promise<void> {
      await handle(change);
    }
  }
  @Module({ controllers: [Handlers] })
  class AppModule {}
  const strategy = new KvSinkServer(kv, options);
  const app = await NestFactory.createMicroservice(AppModule, { strategy, logger: false });
  apps.push(app);
  await app.listen();
  return app;
}

const until = (seen: readonly unknown[], count: number) =>
  eventually(
    () => `${count} changes came: ${seen.join()}`,
    () => seen.length >= count,
    PATIENCE_MS,
  );

test('changes wait for the service, come in order, and are acknowledged only after their handler', async () => {
  const sink = 'orders';
  await kv.call('SinkAdd', { name: sink, destination: 'pull' });
  const shop = kv.namespace('shop');
  for (const key of ['orders/1', 'other', 'orders/2']) await shop.put(key, '');
  await kv.namespace('shops').put('orders/x', '');

  const tried: unknown[] = [];
  const failing = await serve({ sink }, 'shop/orders/', ({ key }) => {
    tried.push(key);
    throw new Error('the database is down');
  });
  await until(tried, 2);
  await failing.close();
  expect(new Set(tried)).toEqual(new Set(['orders/1']));

  const seen: string[] = [];
  const handle = async ({ type, key }: Change): Promise<void> => {
    // The first change takes the longest to handle.
    if (key === 'orders/1') await shop.get('other');
    seen.push(`${type} ${key}`);
  };
  const working = await serve({ sink }, 'shop/orders/', handle);
  await until(seen, 2);
  await working.close();
  await shop.delete('orders/1');
  await serve({ sink }, 'shop/orders/', handle);
  await until(seen, 3);
  expect(seen).toEqual(['put orders/1', 'put orders/2', 'delete orders/1']);
});

test('a reset of all namespaces reaches a handler of a single namespace, before its keys', async () => {
  await kv.namespace('stock').put('a', '');
  await kv.call('SinkAdd', { name: 'all', destination: 'pull', snapshot: true });
  const seen: unknown[] = [];
  await serve({ sink: 'all' }, 'stock', ({ type }) => seen.push(type));
  await until(seen, 2);
  expect(seen).toEqual(['reset', 'put']);
});

test('a pattern with a wildcard is refused, because it would match no key', async () => {
  await expect(serve({ sink: 'all' }, 'shop/users/*', () => 0)).rejects.toThrow(
    /does not support wildcards/,
  );
});

test('with a lock, only one instance reads, and another takes over after it', async () => {
  const options = { sink: 'shared', lock: 'shared-consumer' };
  const jobs = kv.namespace('jobs');
  await kv.call('SinkAdd', { name: 'shared', destination: 'pull', only_namespace: 'jobs' });
  const seen: string[] = [];
  const first = await serve(options, '*', ({ key }) => seen.push(`first ${key}`));
  await jobs.put('a', '');
  await until(seen, 1);
  await serve(options, '*', ({ key }) => seen.push(`second ${key}`));
  await jobs.put('b', '');
  await until(seen, 2);
  await first.close();
  await jobs.put('c', '');
  await until(seen, 3);
  expect(seen).toEqual(['first a', 'first b', 'second c']);
});

longTest()(
  'the consumer of docker-compose.yml prints changes, also those it was away for',
  async () => {
    const { command = [], environment } = servicesOf(root, 'docker-compose.yml')['consumer']!;
    expect(Object.keys(environment ?? {})).toEqual(['KVSTORE_ENDPOINTS', 'KVSTORE_AUTH_TOKEN']);
    const script = join(root, 'scripts/build-example.mjs');
    await promisify(execFile)(process.execPath, [script, join(directory.path, 'examples')]);
    async function run(action: () => Promise<unknown>, expected: string): Promise<void> {
      const env = { KVSTORE_ENDPOINTS: node.rest };
      await using service = new Program([process.execPath, ...command], {
        cwd: directory.path,
        env,
      });
      await service.untilPrinted('successfully started', PATIENCE_MS);
      await action();
      await service.untilPrinted(expected, PATIENCE_MS);
    }
    await run(() => kv.put('greeting', 'hello'), 'put greeting hello');
    await kv.put('greeting', 'again');
    await run(async () => undefined, 'put greeting again');
  },
);
