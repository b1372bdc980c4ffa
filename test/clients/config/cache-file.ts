import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually, freePort } from '@kvstore/testing';
import { z } from 'zod';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import type { Clients } from '../coordination/clients.ts';
import { collectReports } from './reports.ts';
import { SilentSocket } from './silent-socket.ts';

const schema = z.object({ port: z.number() });
const PREFIXES = ['a/', 'b/'];
const IN_OUTAGE = { timeout: '50ms' } as const;

export function testCacheFile({ connect }: Clients): void {
  let directory: ReturnType<typeof temporaryDirectory>;
  let cacheFile: string;
  let kv: KvClient;
  beforeEach(async () => {
    directory = temporaryDirectory();
    cacheFile = join(directory.path, 'new/cache');
    kv = connect();
    await kv.put('a/port', 1);
    await (await kv.config(PREFIXES, { schema, cacheFile })).close();
  });
  afterEach(() => directory.remove());

  const unanswered = () => connect({ WebSocket: SilentSocket });

  test('is private, hidden from git, and replaced by a new file', async () => {
    const config = await kv.config(PREFIXES, { schema, cacheFile });
    const before = statSync(cacheFile);
    await new Promise((resolve, reject) => {
      config.subscribe(({ port }) => port === 2 && resolve(port));
      kv.put('b/port', 2).catch(reject);
    });
    await config.close();
    const after = statSync(cacheFile);
    expect([after.mode & 0o777, after.ino === before.ino]).toEqual([0o600, false]);
    expect(readdirSync(join(directory.path, 'new'))).toEqual(['.gitignore', 'cache']);
  });

  test('is not used while the store answers, and outlasts its invalid or empty state', async () => {
    const saved = readFileSync(cacheFile, 'utf8');
    await kv.put('a/port', 'no number');
    await expect(connect().config(PREFIXES, { schema, cacheFile })).rejects.toThrow('"a/port"');
    await kv.delete('a/port');
    await expect(connect().config(PREFIXES, { cacheFile })).rejects.toThrow('there are no keys');
    expect(readFileSync(cacheFile, 'utf8')).toBe(saved);
  });

  test('gives no key that has expired, or may have', async () => {
    const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 600 });
    await kv.put('b/leased', 1, { lease });
    await kv.put('b/lasting', 1, { ttl: '1h' });
    await kv.put('b/port', 2, { ttl: '1s' });
    await (await connect().config(PREFIXES, { cacheFile })).close();
    await eventually('the key has expired', async () => (await kv.get('b/port')) === undefined);
    const options = { cacheFile, ...IN_OUTAGE, onError: collectReports().onError };
    await using config = await unanswered().config(PREFIXES, options);
    expect(config.value).toEqual({ port: 1, lasting: 1 });
  });

  test('is not used for other prefixes, another namespace or a schema that it does not fit', async () => {
    const options = { schema, cacheFile, ...IN_OUTAGE };
    const text = z.object({ port: z.literal('text') });
    await expect(unanswered().config(['b/', 'a/'], options)).rejects.toThrow(
      'written for the prefixes ["a/","b/"]',
    );
    await expect(unanswered().namespace('other').config(PREFIXES, options)).rejects.toThrow(
      `written for the namespace "${kv.namespaceName}"`,
    );
    await expect(unanswered().config(PREFIXES, { ...options, schema: text })).rejects.toThrow(
      'is not used: the configuration is invalid',
    );
  });

  test('is not used for other endpoints', async () => {
    const namespace = kv.namespaceName;
    await using other = new KvClient(`127.0.0.1:${await freePort()}`, { namespace });
    await expect(other.config(PREFIXES, { cacheFile, timeout: '50ms' })).rejects.toMatchObject({
      code: 'DEADLINE_EXCEEDED',
      message: expect.stringContaining('written for the store at http://'),
    });
  });

  test.each<[string, (text: string) => string]>([
    ['empty', () => ''],
    ['truncated', (text) => text.slice(0, -10)],
    ['edited', (text) => text.replace('"value":"1"', '"value":"2"')],
  ])('that is %s is reported, never used, and replaced', async (_, damage) => {
    writeFileSync(cacheFile, damage(readFileSync(cacheFile, 'utf8')));
    const { messages, onError } = collectReports();
    const options = { schema, cacheFile, onError };
    await expect(unanswered().config(PREFIXES, { ...options, ...IN_OUTAGE })).rejects.toThrow(
      'it is damaged',
    );

    await kv.put('a/port', 3);
    for (let i = 0; i < 2; i++) await (await connect().config(PREFIXES, options)).close();
    expect(messages).toEqual([expect.stringContaining(`${cacheFile} is not used: it is damaged`)]);
  });

  test('never replaces another file', async () => {
    const cacheFile = join(directory.path, 'my.env');
    writeFileSync(cacheFile, 'A=1\n');
    await expect(kv.config(PREFIXES, { cacheFile })).rejects.toThrow('it is not a cache file');
    expect(readFileSync(cacheFile, 'utf8')).toBe('A=1\n');
  });

  test('that cannot be written is reported, and leaves nothing behind', async () => {
    const { messages, onError } = collectReports();
    const folder = join(directory.path, 'new');
    await using config = await kv.config(PREFIXES, { cacheFile: folder, onError });
    expect([config.value, config.isStale]).toEqual([{ port: 1 }, false]);
    expect(messages.at(-1)).toContain('cannot be written');
    expect(readdirSync(directory.path)).toEqual(['new']);
  });
}
