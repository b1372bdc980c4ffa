/** Tests the client library through lost answers, restarts and compacted history. */
import { createServer, connect, type Socket } from 'node:net';
import { once } from 'node:events';
import { gzipSync } from 'node:zlib';
import { KvClient, KvError, type WatchEvent } from '@kvstore/client';
import { listenLocally } from '@kvstore/testing';
import type { Store } from '../../support/store.ts';

async function firstOf(events: AsyncIterable<WatchEvent>, count: number): Promise<string[]> {
  const told: string[] = [];
  for await (const event of events) {
    const value = event.type === 'put' ? ` ${String(event.value)}` : '';
    told.push(`${event.type} ${event.key}${value}`);
    if (told.length === count) break;
  }
  return told;
}

export function testClient(store: Store): void {
  let kv: KvClient;
  beforeEach(() => {
    kv = new KvClient(store.endpoints);
  });
  afterEach(() => kv.deleteRange({ start: '\0' }));

  test('writes accept a lease object or its id', async () => {
    const lease = await kv.lease('1h');
    await kv.put('leased/put', 1, { lease });
    await kv.update('leased/update', () => 1, { lease });
    await kv.atomic().set('leased/set', 1, { lease }).commit();
    const entries = await Array.fromAsync(kv.list('leased/'));
    await lease.release();
    expect(entries.map((entry) => entry.lease)).toEqual([lease.id, lease.id, lease.id]);
  });

  test('what was put comes back as it was', async () => {
    const values = ['text', '', { a: [1, null] }, 5, true, null, Uint8Array.of(0, 255), ['é']];
    await Promise.all(values.map((value, i) => kv.put(`v${i}`, value)));
    const found = await kv.getMany(values.map((_value, i) => `v${i}`));
    expect(found.map((entry) => entry?.value)).toEqual(values);
    for (const [i, value] of values.entries()) {
      await kv.put('alone', value);
      expect((await kv.get('alone'))?.value).toEqual(found[i]?.value);
    }
    const large = new Uint8Array(300_000).fill(200);
    await kv.put('large', large, { tags: { 'a.b': 'é = 1' }, ttl: '1500ms' });
    const entry = await kv.get('large');
    expect(entry?.bytes()).toEqual(large);
    expect(entry?.tags).toEqual({ 'a.b': 'é = 1' });
  });

  test('a time after the last write keeps its revision, and a future one is refused', async () => {
    const { revision } = await kv.put('timed', 1);
    const time = new Date(Number((await kv.get('timed'))?.updatedAt) + 20);
    const first = await kv.listPage('timed', { time });
    await kv.put('timed', 2);
    expect([first.revision >= revision, first.items[0]?.value]).toEqual([true, 1]);
    expect(await kv.listPage('timed', { time })).toEqual(first);
    const tomorrow = new Date(Number(time) + 86_400_000);
    await expect(kv.get('timed', { time: tomorrow })).rejects.toThrow('is in the future');
  });

  test('every key can be named', async () => {
    const keys = ['a/b', '/', '//x/', '..', '.', 'a?b#c', '%2F', 'é\u0000', ' ', '+'];
    for (const key of keys) await kv.put(key, key);
    for (const key of keys) expect((await kv.get(key))?.value).toBe(key);
    const listed = await Array.fromAsync(kv.keys());
    expect(listed).toHaveLength(keys.length);
    for (const key of keys) expect(await kv.delete(key)).toBe(true);
    expect(await kv.count()).toBe(0);
  });

  test.each(['.', '..'])(
    '%s, which cannot appear in a URL path, is a key like any other',
    async (key) => {
      const { revision } = await kv.put(key, { a: 1 }, { ttl: '600500ms' });
      await kv.patch(key, { b: 2 });
      expect(await kv.expire(key, '1h')).toBe(true);
      const { expiresAt } = (await kv.get(key))!;
      await kv.update<object>(key, (value) => ({ ...value, c: 3 }));
      const updated = await kv.get(key);
      expect([updated?.value, updated?.expiresAt]).toEqual([{ a: 1, b: 2, c: 3 }, expiresAt]);
      expect((await kv.get(key, { revision }))?.value).toEqual({ a: 1 });
      expect(await Array.fromAsync(kv.history(key), (entry) => entry.revision)).toContain(revision);

      const large = 'é'.repeat(600_000);
      const written = await kv.put(key, large);
      await kv.call('Delete', { key, strict: true });
      expect(await kv.get(key)).toBeUndefined();
      expect((await kv.get(key, { revision: written.revision }))?.text() === large).toBe(true);

      await kv.withLock(key, async () => expect(await kv.count(key)).toBe(1));
      await kv.series(key).append([{ value: 1 }]);
      expect(await Array.fromAsync(kv.seriesNames())).toEqual([key]);
    },
  );

  test('a conditional put whose answer is lost writes once, and succeeds', async () => {
    const port = Number(new URL(store.rest).port);
    let answers = 0;
    const sockets: Socket[] = [];
    const proxy = createServer((near) => {
      const far = connect(port, '127.0.0.1');
      sockets.push(near, far);
      near.pipe(far);
      near.on('error', () => far.destroy());
      far.on('data', (chunk: Buffer) => {
        if (answers++ === 0) near.destroy();
        else near.write(chunk);
      });
    });
    const behind = new KvClient(`127.0.0.1:${await listenLocally(proxy)}`);
    const written = await behind.put('a', 'once', { ifRevision: 0 });
    expect(answers).toBeGreaterThan(1);
    expect(written.version).toBe(1);
    expect(await kv.get('a')).toMatchObject({ version: 1, revision: written.revision });
    for (const socket of sockets) socket.destroy();
    proxy.close();
  });

  test('a listing has every key, also above the limit of a page', async () => {
    await Promise.all(Array.from({ length: 2_500 }, (_, i) => kv.put(`k${i}`, i)));
    let entries = 0;
    for await (const entry of kv.list<number>('k'))
      entries += entry.key === `k${entry.value}` ? 1 : 0;
    expect(entries).toBe(2_500);
    const some = await Array.fromAsync(kv.keys('k', { limit: 1_200, reverse: true }));
    expect(some).toHaveLength(1_200);
    expect(some[0]).toBe('k999');
  });

  test('concurrent updates of one value are all applied', async () => {
    const add = () => kv.update<number>('sum', (sum = 0) => sum + 1);
    await Promise.all(Array.from({ length: 20 }, add));
    expect((await kv.get('sum'))?.value).toBe(20);
  });

  test('the function of an update may call the client about the same key', async () => {
    const seen: unknown[] = [];
    await kv.update<number>('own', async (value = 0) => {
      if (seen.push(value) === 1) await kv.put('own', 10);
      return value + 1;
    });
    expect([seen, (await kv.get('own'))?.value]).toEqual([[0, 10], 11]);
  });

  test('an update keeps the encoding and the lease, or takes the lease that it is given', async () => {
    const first = await kv.lease('1m');
    const second = await kv.lease('1m');
    const kept = { contentType: 'application/json', contentEncoding: 'gzip', tags: { a: 'b' } };
    await kv.put('k', gzipSync('1'), { ...kept, lease: first.id });
    await kv.update('k', () => gzipSync('2'));
    expect(await kv.get('k')).toMatchObject({ ...kept, lease: first.id });
    await kv.update('k', () => 3, { lease: second.id });
    expect(await kv.get('k')).toMatchObject({
      value: 3,
      contentEncoding: undefined,
      lease: second.id,
    });
    await kv.close();
  });

  test('a changed value is read as it was written, whatever type the key had', async () => {
    for (const [type, next] of [
      ['text/plain', { x: 1 }],
      ['application/octet-stream', 'text'],
      ['application/json', Uint8Array.of(0, 255)],
    ] as const) {
      await kv.put('typed', '1', { contentType: type });
      await kv.update('typed', () => next);
      expect((await kv.get('typed'))?.value).toEqual(next);
    }
    await kv.put('typed', '# a', { contentType: 'text/markdown' });
    await kv.update('typed', () => '# b');
    expect((await kv.get('typed'))?.contentType).toBe('text/markdown');
  });

  test('a watch continues across a restart, and delivers each change once', async () => {
    const events = kv.watch('w/');
    await events.ready;
    await kv.put('w/1', 'before');
    await kv.put('other', '');
    await store.restart();
    await kv.put('w/1', 'after');
    await kv.delete('w/1');
    expect(await firstOf(events, 3)).toEqual(['put w/1 before', 'put w/1 after', 'delete w/1']);
  });

  test('a watch that starts with the current keys also survives lost history', async () => {
    await kv.put('w/1', 'old');
    await kv.put('w/2', 'old');
    const events = kv.watch('w/', { current: true });
    expect(await events.next()).toMatchObject({ value: { key: 'w/1', value: 'old' } });
    expect(await events.next()).toMatchObject({ value: { key: 'w/2', value: 'old' } });
    const next = [events.next(), events.next()];
    await kv.put('w/3', 'new');
    await kv.put('w/4', 'new');
    const told = (await Promise.all(next)).map(({ value }) => value?.key);
    expect(told).toEqual(['w/3', 'w/4']);
    events.close();
    expect(await events.next()).toEqual({ value: undefined, done: true });
  });

  test('a watch that resumes from the middle of a snapshot misses no key', async () => {
    for (const key of ['w/3', 'w/2', 'w/1']) await kv.put(key, 'old');
    await using interrupted = kv.watch('w/', { current: true });
    await interrupted.next();
    expect(interrupted.revision).toBe(0);

    await using resumed = kv.watch('w/', { current: true, fromRevision: interrupted.revision });
    const snapshotRevision = await resumed.ready;
    expect(await firstOf(resumed, 3)).toEqual(['put w/1 old', 'put w/2 old', 'put w/3 old']);
    expect(resumed.revision).toBeGreaterThanOrEqual(snapshotRevision);
  });

  test('a lock has one holder at a time, and passes to the next when released', async () => {
    let holders = 0;
    const order: number[] = [];
    const job = async (i: number): Promise<void> => {
      await kv.withLock('job', async ({ revision }) => {
        expect(++holders).toBe(1);
        await kv.put('worked', i);
        holders--;
        order.push(revision);
      });
    };
    await Promise.all([1, 2, 3, 4].map(job));
    expect(order).toEqual(order.toSorted((a, b) => a - b));
    const lock = await kv.lock('job');
    const error: unknown = await kv.lock('job', { wait: 0 }).catch((thrown: unknown) => thrown);
    expect(KvError.is(error, 'CONDITION_FAILED')).toBe(true);
    await lock.release();
    expect(lock.signal.aborted).toBe(true);
    await (await kv.lock('job', { wait: 0 })).release();
  });

  test('a lock is lost when its key is deleted or replaced, and not by a new value', async () => {
    const lock = (name: string) => kv.lock(name, { ttl: '1h' });
    const kept = await lock('kept');
    const lost = await Promise.all(['deleted', 'replaced', 'taken'].map(lock));
    const aborted = Promise.all(lost.map(({ signal }) => once(signal, 'abort')));
    await kv.put('kept', 'another address', { lease: kept.lease.id });
    await using other = new KvClient(store.endpoints, { namespace: kv.namespaceName });
    await Promise.all([kv.delete('deleted'), other.put('replaced', ''), kv.delete('taken')]);
    const next = await lock('taken');
    await aborted;
    for (const each of lost) {
      expect(each.signal.reason).toMatchObject({ message: 'its key was deleted or replaced' });
      await each.release();
    }
    expect([kept.signal.aborted, next.signal.aborted]).toEqual([false, false]);
    expect(await kv.count()).toBe(3);
    await kv.close();
  });

  test('a counter is a number, whichever way its key was written', async () => {
    await Promise.all([kv.put('text', '1'), kv.increment('json'), kv.put('word', 'one')]);
    const counters = ['text', 'json', 'new'].map((key) => kv.counter(key));
    expect(await Promise.all(counters.map((each) => each.get()))).toEqual([1, 1, 0]);
    expect(await Promise.all(counters.map((each) => each.update((n) => n + 1)))).toEqual([2, 2, 1]);
    expect(await Promise.all(counters.map((each) => each.increment(3)))).toEqual([5, 5, 4]);
    const stored = await kv.getMany(['text', 'json', 'new']);
    expect(stored.map((entry) => entry?.value)).toEqual([5, 5, 4]);
    await expect(kv.counter('word').get()).rejects.toThrow('"word" is not a counter');
    await expect(kv.counter('text').update((n) => n / 2)).rejects.toThrow('must be an integer');
  });

  test('the watch of a collection checks each value, and continues after a wrong one', async () => {
    const validate = (value: unknown) =>
      typeof value === 'boolean' ? { value } : { issues: [{ message: 'not a boolean' }] };
    const flags = kv.collection('flags/', {
      '~standard': { version: 1, vendor: 'test', validate },
    });
    await flags.put('a', true);
    const watch = flags.watch({ current: true, previous: true });
    await watch.ready;
    await Promise.all([kv.put('flags/a', 'no'), flags.put('a', false), flags.delete('a')]);
    const next = async () => (await watch.next()).value;
    expect(await next()).toMatchObject({ key: 'a', value: true });
    const wrong = await next();
    expect(() => wrong?.type === 'put' && wrong.value).toThrow('"flags/a" does not fit its schema');
    expect(wrong?.previous?.value).toBe(true);
    expect(await next()).toMatchObject({ key: 'a', value: false });
    expect(await next()).toMatchObject({ type: 'delete', key: 'a', previous: { key: 'a' } });
    watch.close();
  });

  test('an increment sets a time to live only when it creates the key', async () => {
    await kv.put('old', 1);
    await Promise.all([
      kv.increment('a', 1, { ttl: '1h' }),
      kv.counter('b').increment(1, { ttl: '1h' }),
      kv.atomic().add('c', 1, { ttl: '1h' }).commit(),
      kv.increment('old', 1, { ttl: '1h' }),
    ]);
    const expiries = (await kv.getMany(['a', 'b', 'c', 'old'])).map((entry) => entry?.expiresAt);
    expect(expiries.map(Boolean)).toEqual([true, true, true, false]);
    expect(await kv.increment('a', 1, { ttl: '2h' })).toBe(2);
    expect((await kv.get('a'))?.expiresAt).toEqual(expiries[0]);
  });

  test('a patch merges members in the order of calls, once, and under its conditions', async () => {
    const once = { idempotencyKey: crypto.randomUUID() };
    const [put, patched, entry] = await Promise.all([
      kv.put('k', { a: 1, b: { c: 2 } }, { ttl: '1h' }),
      kv.patch('k', { a: null, b: { d: 3 } }, once),
      kv.get('k'),
    ]);
    expect(entry?.value).toEqual({ b: { c: 2, d: 3 } });
    expect(entry).toMatchObject({ ...patched, expiresAt: expect.any(Date) });
    expect(await kv.patch('k', { a: null, b: { d: 3 } }, once)).toEqual(patched);
    const stale = kv.patch('k', {}, { ifRevision: put.revision });
    await expect(stale).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
    await expect(kv.patch('none', {})).rejects.toMatchObject({ code: 'KEY_NOT_FOUND' });
  });

  test('a lease signals when it ends', async () => {
    const lease = await kv.lease('2s');
    await kv.put('mine', 'x', { lease: lease.id });
    await kv.call('LeaseRevoke', { lease: lease.id });
    await new Promise((resolve) => lease.signal.addEventListener('abort', resolve));
    expect(lease.signal.reason).toMatchObject({ code: 'LEASE_NOT_FOUND' });
    expect(await kv.get('mine')).toBeUndefined();
  });

  test('a transaction is atomic', async () => {
    const { revision } = await kv.put('user:1', 'Ada');
    const change = () =>
      kv
        .transaction()
        .check({ key: 'user:1', revision })
        .put('user:1', 'Alan')
        .delete('old')
        .add('users');
    const done = await change().commit();
    expect(done).toMatchObject({
      ok: true,
      results: [{ version: 2 }, { existed: false }, { number: 1 }],
    });
    expect(await change().commit()).toMatchObject({ ok: false });
    expect((await kv.get('users'))?.text()).toBe('1');
  });
}
