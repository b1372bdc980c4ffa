import type { Fetch, KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import type { Clients } from '../coordination/clients.ts';
import { collectReports } from './reports.ts';

const DB = z.object({ db: z.object({ host: z.string(), port: z.number() }) });

function write(kv: KvClient, values: Readonly<Record<string, unknown>>) {
  const change = kv.atomic();
  for (const [key, value] of Object.entries(values)) change.set(key, value);
  return change.commit();
}

export function testValues({ connect }: Clients): void {
  test.each<[string, Record<string, unknown>, unknown]>([
    ['no keys give an empty object', {}, {}],
    ['slashes nest', { 'a/db/port': 1, 'a/http/port': 2 }, { db: { port: 1 }, http: { port: 2 } }],
    ['objects merge', { 'a/db': { x: 1, y: 1 }, 'b/db/y': 2 }, { db: { x: 1, y: 2 } }],
    ['a key overrides its parent', { 'a/db': { x: 1, y: 1 }, 'a/db/y': 2 }, { db: { x: 1, y: 2 } }],
    ['arrays replace', { 'a/list': [1, 2], 'b/list': [3] }, { list: [3] }],
    ['null replaces', { 'a/db/x': 1, 'b/db': null }, { db: null }],
    ['an object replaces a text', { 'a/db': 'url', 'b/db/x': 1 }, { db: { x: 1 } }],
    ['folders are left out', { 'a/': '', 'a/db/': '', 'a/db/x': 1 }, { db: { x: 1 } }],
    ['a prefix is a folder', { 'a2/x': 1, ax: 1 }, {}],
  ])('%s', async (_, stored, expected) => {
    const kv = connect();
    await write(kv, { unrelated: 1, ...stored });
    const config = await kv.config(['a', 'b/'], { allowEmpty: true });
    expect([config.value, config.isStale]).toEqual([expected, false]);
  });

  test('a state without any key is invalid, whatever defaults the schema has', async () => {
    const kv = connect();
    const schema = z.object({ host: z.string().default('localhost') });
    await kv.put('a/folder/', '');
    await expect(kv.config('a', { schema })).rejects.toThrow(/no keys below "a\/".*allowEmpty/);

    await kv.put('a/host', 'db-1');
    const { messages, onError } = collectReports();
    const config = await kv.config(['a', 'overrides'], { schema, onError });
    await kv.delete('a/host');
    await eventually('the error is reported', () => messages.length > 0);
    expect([config.value, config.isStale]).toEqual([{ host: 'db-1' }, true]);
  });

  test('parse builds the value from the entries, and its error makes the state invalid', async () => {
    const kv = connect();
    await write(kv, { 'a/db': 'url', 'a/db/x': 1, 'b/y': 2, 'e\u03012/other': 3 });
    const config = await kv.config(['a', 'b/', 'e\u0301'], {
      parse: (layers) => layers.map(({ prefix, entries }) => [prefix, entries.length]),
    });
    expect(config.value).toEqual([
      ['a/', 2],
      ['b/', 1],
      ['e\u0301/', 0],
    ]);
    const parse = () => Promise.reject(new Error('no good'));
    await expect(kv.config('a', { parse })).rejects.toThrow('is invalid: no good');
    await expect(kv.config('a', { parse, schema: DB })).rejects.toThrow('cannot be combined');
  });

  test('a key named __proto__ is an ordinary member', async () => {
    const kv = connect();
    await write(kv, { 'a/__proto__/x': 1, 'a/constructor/prototype/x': 1 });
    expect(Object.keys((await kv.config('a/')).value)).toEqual(['__proto__', 'constructor']);
    expect('x' in {}).toBe(false);
  });

  test('text is parsed as JSON only where the schema refuses it', async () => {
    const kv = connect();
    await write(kv, { 'a/db/host': '10', 'a/db/port': '5432', 'b/db': { other: 1 } });
    const config = await kv.config(['a/', 'b/'], { schema: DB });
    expect(config.value).toEqual({ db: { host: '10', port: 5432 } });
  });

  test('the value is frozen, and the entries of a shared view are not changed', async () => {
    const kv = connect();
    await write(kv, { 'a/db': { host: 'one', port: 1 }, 'a/db/port': 2 });
    const { value } = await kv.config('a/', { schema: DB });
    expect(() => (value.db.port = 3)).toThrow('read only');
    expect(kv.view('a/').getSnapshot().entries[0]?.value).toEqual({ host: 'one', port: 1 });
  });

  test('listeners get each new value, and a delete uncovers the earlier prefix', async () => {
    const kv = connect();
    await write(kv, { 'a/db': { host: 'one', port: 1 }, 'b/db/port': 2 });
    const config = await kv.config(['a/', 'b/'], { schema: DB });
    const ports: number[] = [];
    config.subscribe(({ db }) => ports.push(db.port));
    const { revision } = await kv.put('a/unknown', 1);
    await eventually('the unknown key is read', () => config.revision >= revision);
    await kv.delete('b/db/port');
    await eventually('the delete is read', () => config.value.db.port === 1);
    expect(ports).toEqual([2, 1]);
  });

  test.each<[string, string, unknown, string]>([
    ['a value of the wrong type', 'b/db', { port: 'x' }, 'db.port (key "b/db"): '],
    ['a key below a number', 'a/db/port/x', 1, '"a/db/port/x" lies below "port"'],
  ])('%s is reported, and the last valid state stays', async (_, key, value, text) => {
    const kv = connect();
    await write(kv, { 'a/db/host': 'one', 'a/db/port': 1 });
    const { messages, onError } = collectReports();
    const config = await kv.config(['a/', 'b/'], { schema: DB, onError });
    const before = [config.value, config.revision];

    await write(kv, { [key]: value, 'a/db/host': 'two' });
    await eventually('the error is reported', () => messages.length > 0);
    expect([config.value, config.revision, config.isStale]).toEqual([...before, true]);
    await expect(kv.config(['a/', 'b/'], { schema: DB })).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: messages[0],
    });

    await kv.delete(key);
    await eventually('the state is valid', () => !config.isStale);
    expect(config.value.db.host).toBe('two');
    expect(messages).toEqual([expect.stringContaining(text)]);
  });

  test('a change of one prefix lists no values', async () => {
    const listings: string[] = [];
    const recording: Fetch = (url, request) => {
      if (url.includes('prefix=')) listings.push(url);
      return fetch(url, request);
    };
    const kv = connect({ fetch: recording });
    await write(kv, { 'a/x': 1, 'b/y': 1 });
    const config = await kv.config(['a/', 'b/']);
    listings.length = 0;
    await kv.put('b/y', 2);
    await eventually('the change is read', () => config.value['y'] === 2);
    expect(listings.map((url) => url.includes('keys_only=true'))).toEqual([true, true, true]);
  });

  test('closing the client, or aborting the signal, closes a configuration', async () => {
    const [kv, aborting, { messages, onError }] = [
      connect(),
      new AbortController(),
      collectReports(),
    ];
    const aborted = await kv.config('a/', { signal: aborting.signal, onError, allowEmpty: true });
    const closed = await kv.config('a/', { onError, allowEmpty: true });
    aborting.abort(new Error('enough'));
    await kv.put('a/x', 1);
    await eventually('the open one follows', () => closed.value['x'] === 1);
    await expect(kv.config('a/', { signal: aborting.signal })).rejects.toThrow('enough');
    await kv.close();
    await expect(kv.config('a/')).rejects.toThrow('the client was closed');
    expect([aborted.value, aborted.isStale, closed.isStale]).toEqual([{}, true, true]);
    expect(messages).toEqual([]);
  });

  test.each<[unknown, unknown, string]>([
    ['a/', { cachefile: 'f' }, 'has no member cachefile: use cacheFile'],
    ['a/', { cacheFile: '' }, 'cacheFile is empty'],
    ['a/', { schema: {} }, 'must be a Standard Schema'],
    ['a/', null, 'options must be an object'],
    [[], {}, 'at least one prefix'],
    [['a/', ''], {}, 'would add every key'],
    [['a/', undefined], {}, 'a prefix must be a string'],
    [undefined, {}, 'a prefix must be a string'],
  ])('the arguments %p and %p are refused', async (prefixes, options, text) => {
    await expect(connect().config(prefixes as never, options as never)).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining(text),
    });
  });
}
