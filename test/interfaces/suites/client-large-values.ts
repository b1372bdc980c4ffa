/** Tests values of up to 16 MiB in the client library, for every response that omits them. */
import { connect, createServer } from 'node:net';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import { type Entry, KvClient } from '@kvstore/client';
import { KeyvKvStore } from '@kvstore/client/keyv';
import { sessionStore } from '@kvstore/client/sessions';
import kvstore from '@kvstore/client/unstorage';
import { listenLocally } from '@kvstore/testing';
import { Keyv } from 'keyv';
import { createStorage } from 'unstorage';
import { largeValue, MIB } from '../../support/workloads/large-value.ts';
import type { Store } from '../../support/store.ts';

/** `toEqual` is too slow, because it compares byte by byte. */
const isSame = (entry: Entry | undefined, value: Buffer): boolean =>
  entry !== undefined && value.equals(entry.value as Uint8Array);

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  return Array.fromAsync(items);
}

export function testLargeValues(store: Store): void {
  let kv: KvClient;
  beforeEach(() => {
    kv = new KvClient(store.endpoints, { timeout: '60s' });
  });
  afterEach(() => kv.deleteRange({ start: '\0' }));

  test('every call returns large values in full', async () => {
    const value = largeValue(16 * MIB);
    const text = 'é'.repeat(300_000);
    const events = kv.watch('', { previous: true });
    await events.ready;
    await kv.put('a', value, { tags: { x: 'y' }, ifRevision: 0 });
    await Promise.all([kv.put('b', text), kv.put('c', { text }), kv.put('d', 'small')]);
    expect(isSame(await kv.get('a'), value)).toBe(true);
    const [a, b, c, d] = await all(kv.list());
    expect([isSame(a, value), a?.tags, a?.size]).toEqual([true, { x: 'y' }, 16 * MIB]);
    expect([b?.value === text, c?.text() === JSON.stringify({ text }), d?.value]).toEqual([
      true,
      true,
      'small',
    ]);
    expect(a?.toJSON()).toMatchObject({ encoding: 'base64', value: value.toString('base64') });
    const read = await kv.atomic().get('a').get('d').commit();
    expect(read.ok && isSame(read.results[0]?.entry, value)).toBe(true);
    await kv.put('a', 'new');
    const told = [];
    while (told.length < 5) told.push((await events.next()).value);
    events.close();
    const [first, last] = [told[0], told.at(-1)];
    expect(first?.type === 'put' && isSame(first.entry, value)).toBe(true);
    expect([last?.key, isSame(last?.previous, value)]).toEqual(['a', true]);
    const [newest, older] = await all(kv.history('a'));
    expect([newest?.value, isSame(older, value)]).toEqual(['new', true]);
  });

  test('large values can be left out, and read as a stream', async () => {
    const value = largeValue(3 * MIB + 1);
    await kv.putStream('a', Readable.from([value.subarray(0, MIB), value.subarray(MIB)]));
    await kv.putStream('b', new Blob([value], { type: 'image/x-odd' }));
    await kv.putStream('c', new Blob(['small']).stream());
    const [a, b, c] = await all(kv.list('', { omitLarge: true }));
    expect([a?.hasValue, a?.size, b?.contentType, c?.text()]).toEqual([
      false,
      value.length,
      'image/x-odd',
      'small',
    ]);
    expect(() => a?.value).toThrow('has 3145729 bytes, and was left out');
    // The entry keeps its old value after the key is overwritten.
    await kv.put('b', 'new');
    expect((await buffer(b!.stream())).equals(value)).toBe(true);
    expect((await buffer((await kv.getStream('a'))!)).equals(value)).toBe(true);
    expect(await kv.getStream('none')).toBeUndefined();
    const reader = (await kv.getStream('a'))!.getReader();
    expect((await reader.read()).value?.length).toBeLessThan(value.length);
    await reader.cancel();
  });

  test('a compressed value is returned as it was put', async () => {
    const text = largeValue(MIB).toString('hex');
    const packed = gzipSync(text);
    await kv.put('a', packed, { contentEncoding: 'gzip', contentType: 'text/plain' });
    await kv.call('BatchPut', { entries: [{ key: '..', value: text }] });
    const entry = await kv.get('a');
    expect(entry?.contentEncoding).toBe('gzip');
    expect(gunzipSync(entry!.bytes()).toString() === text).toBe(true);
    expect((await kv.get('..'))?.text() === text).toBe(true);
  });

  test('above the limit nothing is written, and the error is that of the store', async () => {
    const value = Buffer.alloc(16 * MIB + 1);
    const refused = {
      code: 'VALUE_TOO_LARGE',
      message: expect.stringContaining('16777216') as string,
    };
    await expect(kv.put('a', value)).rejects.toMatchObject(refused);
    await expect(kv.putStream('a', Readable.from([value]))).rejects.toMatchObject(refused);
    await expect(kv.put('a', Readable.from([value]))).rejects.toThrow('putStream');
    const change = kv
      .atomic()
      .set('a', largeValue(5 * MIB))
      .set('b', '');
    await expect(change.commit()).rejects.toMatchObject({ code: 'VALUE_TOO_LARGE' });
    expect(await kv.count()).toBe(0);
  });

  test('a transaction writes large values in one revision', async () => {
    const value = largeValue(MIB);
    await kv.atomic().set('a', value).set('b', value).commit();
    const [a, b] = [await kv.get('a'), await kv.get('b')];
    expect([a, b].map((entry) => value.equals(entry!.bytes()))).toEqual([true, true]);
    expect(a?.revision).toBe(b?.revision);
  });

  test('writes of one key keep their order, whatever their size', async () => {
    const value = largeValue(MIB);
    const writes = [
      kv.put('a', value),
      kv.put('a', 'small'),
      kv.put('b', 'small'),
      kv.put('b', value),
    ];
    const versions = (await Promise.all(writes)).map(({ version }) => version);
    expect(versions).toEqual([1, 2, 1, 2]);
    expect((await kv.get('a'))?.value).toBe('small');
    expect(isSame(await kv.get('b'), value)).toBe(true);
  });

  test('a read resumes where its connection broke', async () => {
    const port = Number(new URL(store.rest).port);
    let cuts = 0;
    const proxy = createServer((near) => {
      const far = connect(port, '127.0.0.1');
      near.pipe(far);
      near.on('error', () => far.destroy()).on('close', () => far.destroy());
      far.on('error', () => near.destroy()).on('end', () => near.end());
      let bytes = 0;
      far.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes < 2 * MIB || cuts === 3) return void near.write(chunk);
        cuts++;
        near.destroy();
      });
    });
    const behind = new KvClient(`127.0.0.1:${await listenLocally(proxy)}`);
    const value = largeValue(6 * MIB);
    await kv.put('a', value);
    expect(isSame(await behind.get('a'), value)).toBe(true);
    expect(cuts).toBe(3);
    proxy.close();
  });

  test('adapters support large values too', async () => {
    const text = 'é'.repeat(300_000);
    const keyv = new Keyv({ store: new KeyvKvStore(store.rest, { timeout: '1m' }) });
    await keyv.set('a', { text }, 600_000);
    expect([(await keyv.get<{ text: string }>('a'))?.text === text, await keyv.has('a')]).toEqual([
      true,
      true,
    ]);

    const storage = createStorage({ driver: kvstore({ endpoints: store.rest }) });
    await storage.setItem('a', text);
    await storage.setItemRaw('raw', largeValue(MIB));
    expect((await storage.getItem('a')) === text).toBe(true);
    expect(largeValue(MIB).equals((await storage.getItemRaw<Uint8Array>('raw'))!)).toBe(true);
    expect(await storage.getMeta('raw')).toMatchObject({ size: MIB });
    await storage.dispose();

    const sessions = sessionStore(store.rest, { timeout: '1m' });
    const cookie = { expires: new Date(Date.now() + 600_000).toISOString() };
    const set = (more: object) =>
      new Promise((resolve) => sessions.set('s', { cookie, ...more }, resolve));
    const get = () =>
      new Promise((resolve) => sessions.get('s', (_error, found) => resolve(found)));
    expect(await set({ text })).toBeNull();
    expect(await get()).toEqual({ cookie, text });
    expect(await set({ text: `${text}!` })).toBeNull();
    expect(await get()).toEqual({ cookie, text: `${text}!` });
    await new Promise((resolve) => sessions.destroy('s', resolve));
    expect(await set({ text })).toBeNull();
    expect(await get()).toBeUndefined();
  });
}
