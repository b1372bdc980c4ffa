/** A lock of the TypeScript client loses no data, admits no second holder, and does not fail a finished job. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { KvClient, type Lock } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import { gatewayForAllTests } from '../../apps/gateway/test-support/gateway-harness.ts';
import { root } from '../support/member.ts';

const gateway = gatewayForAllTests();
const address = () => gateway.address;
let kv: KvClient;
let warn: jest.SpyInstance;

beforeEach(() => {
  kv = new KvClient(address());
  warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined);
});
afterEach(async () => {
  warn.mockRestore();
  await kv.close();
});

/** Starts a job that ignores its signal, and runs until `finish` is called. */
async function startJob(client: KvClient, name: string) {
  const started = Promise.withResolvers<Lock>();
  const finished = Promise.withResolvers<string>();
  const job = (lock: Lock) => {
    started.resolve(lock);
    return finished.promise;
  };
  const result = client.withLock(name, job, { ttl: '1h', timeout: '1m' });
  return { lock: await started.promise, finish: finished.resolve, result };
}

describe('data in the key of a lock', () => {
  test.each<[string, (key: string) => Promise<unknown>]>([
    ['update', (key) => kv.update(key, () => 'data')],
    ['update of a derived client', (key) => kv.namespace('default').update(key, () => 'data')],
    ['update of a collection', (key) => kv.collection('', z.string()).update(key, () => 'data')],
    ['update of a counter', (key) => kv.counter(key).update(() => 1)],
    ['a plain put', (key) => kv.put(key, 'data')],
    ['transact', (key) => kv.transact((tx) => tx.put(key, 'data'))],
    ['put with keep', (key) => kv.put(key, 'data', { ttl: 'keep' })],
    ['putStream with keep', (key) => kv.putStream(key, new Blob(['data']), { ttl: 'keep' })],
    ['atomic with keep', (key) => kv.atomic().set(key, 'data', { ttl: 'keep' }).commit()],
    ['transact with keep', (key) => kv.transact((tx) => tx.put(key, 'data', { ttl: 'keep' }))],
  ])('%s is refused', async (key, update) => {
    await expect(kv.withLock(key, () => update(key))).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining('another name'),
    });
    await update(key);
    expect(await kv.get(key)).toBeDefined();
  });

  test('the store refuses a patch and an increment', async () => {
    await kv.lock('empty');
    await expect(kv.patch('empty', { a: 1 })).rejects.toThrow();
    await expect(kv.increment('empty')).rejects.toThrow();
  });

  test('a holder may update its own value, and the other keys of its lease', async () => {
    await kv.lock('given', { value: '' });
    const { lease } = await kv.lock('put');
    await kv.put('put', 'first', { lease });
    await kv.put('attached', '', { lease });
    await kv.put('given', 'first', { ttl: 'keep' });
    await kv.namespace('other').put('put', 'data', { ttl: 'keep' });
    for (const key of ['given', 'put', 'attached']) {
      await kv.update(key, () => 'second');
      expect(await kv.get(key)).toMatchObject({ value: 'second', lease: expect.any(Number) });
    }
  });

  test('a wait for an ordinary key warns, and goes on', async () => {
    await kv.put('ordinary', 'data');
    const result = kv.withLock('ordinary', () => 'done');
    await eventually('the client warns', () => warn.mock.calls.length > 0);
    await kv.delete('ordinary');
    expect(await result).toBe('done');
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/"ordinary" .* not a lock/)]]);
  });

  test('a wait for another holder does not warn', async () => {
    await kv.lock('taken');
    await expect(kv.lock('taken', { wait: '200ms' })).rejects.toThrow();
    expect(warn).not.toHaveBeenCalled();
  });
});

describe('close during a job', () => {
  test('aborts the job, waits for it, and then releases the lock', async () => {
    const holder = new KvClient(address(), { timeout: '1m' });
    const lease = await holder.lease('1h');
    const { lock, finish, result } = await startJob(holder, 'closed');
    const aborted = once(lock.signal, 'abort');
    const closed = holder.close();
    await aborted;
    await holder.put('last write', '', { lease });
    await expect(kv.lock('closed', { wait: 0 })).rejects.toThrow('another lease');
    expect(lock.lease.signal.aborted).toBe(false);
    finish('done');
    await closed;
    expect(await kv.getMany(['closed', 'last write'])).toEqual([undefined, undefined]);
    expect(await result).toBe('done');
  });

  test('only stops renewing the lock of a job that outlasts the timeout', async () => {
    const holder = new KvClient(address(), { timeout: '100ms' });
    const { lock, finish, result } = await startJob(holder, 'slow');
    await holder.close();
    await holder.close();
    expect(lock.lease.signal.aborted).toBe(true);
    await expect(kv.lock('slow', { wait: 0 })).rejects.toThrow('another lease');
    finish('done');
    expect(await result).toBe('done');
  });

  test('ends a wait for a lock before the job has ended', async () => {
    const holder = new KvClient(address(), { timeout: '1h' });
    const { finish } = await startJob(holder, 'wanted');
    const refused = expect(holder.lock('wanted')).rejects.toThrow('the client was closed');
    const closed = holder.close();
    await refused;
    finish('done');
    await closed;
  });
});

describe('a release that fails', () => {
  const connect = () =>
    new KvClient(address(), {
      retry: false,
      fetch: (url, request) =>
        request.method === 'DELETE' ? Promise.reject(new Error('gone')) : fetch(url, request),
    });

  test('keeps the result of the job, and its error', async () => {
    expect(await connect().withLock('result', () => 'done')).toBe('done');
    const error = new Error('of the job');
    await expect(connect().withLock('error', () => Promise.reject(error))).rejects.toBe(error);
  });

  test('rejects release(), but not the end of an `await using` block', async () => {
    for (const held of [await connect().lock('block'), await connect().lease('1m')]) {
      await held[Symbol.asyncDispose]();
      await expect(held.release()).rejects.toThrow('gone');
    }
  });
});

test('a job that only waits for its signal keeps its process alive, and a lock without a job does not', async () => {
  const program = `
    import { KvClient } from '@kvstore/client';
    const kv = new KvClient('${address()}');
    // This timer fires only if something else keeps the process alive.
    const idle = () => new Promise((resolve) => setTimeout(resolve, 200).unref());
    await kv.elect('alive/lead').lead(idle);
    await kv.once('alive', 1, idle);
    await kv.withLock('alive/job', idle);
    await kv.lock('alive/lock', { ttl: '1h' });
    console.log('done');`;
  const words = ['--conditions=kvstore-source', '--input-type=module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: root });
  expect(stdout).toBe('done\n');
});

test('a ttl of null is not given', async () => {
  const options = { ttl: null };
  const job = jest.fn();
  await kv.withLock('null/lock', job, options);
  await kv.once('null', 1, job, options);
  await kv.elect('null/leader').lead(job, options);
  expect(job).toHaveBeenCalledTimes(3);
  const queue = kv.queue('null');
  const worked = Promise.withResolvers<unknown>();
  await queue.add('data');
  await using _worker = await queue.work(({ data }) => worked.resolve(data), options);
  expect(await worked.promise).toBe('data');
});
