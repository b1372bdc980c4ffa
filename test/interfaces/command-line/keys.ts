/** The commands that read and write keys: `get`, `put`, `patch`, `del` and `ls`. */
import { writeFileSync } from 'node:fs';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { longTest } from '@kvstore/testing';
import { largeValue, MIB } from '../../support/workloads/large-value.ts';
import type { Session } from './session.ts';

export function testKeys(session: Session): void {
  const { rest, kv, kvstore, file } = session;

  test('a listing has every key, and one request says that there are more', async () => {
    await Promise.all(Array.from({ length: 2_500 }, (_, i) => kv.put(`k${i}`, '')));
    expect(kvstore('ls k').out.trim().split('\n')).toHaveLength(2_500);
    const page = await fetch(`${rest}/api/v1/keys?prefix=k&limit=1000&keys_only=true`);
    const { entries, next_cursor: next } = (await page.json()) as Record<string, unknown[]>;
    expect(entries).toHaveLength(1_000);
    expect(next).toBeDefined();
  });

  test('bytes come back as they were, from a file and from standard input', () => {
    const bytes = Buffer.from(Array.from({ length: 70_000 }, (_, i) => (i * 7) % 256));
    writeFileSync(file('value'), bytes);
    expect(kvstore('put a @value b -', bytes).code).toBe(0);
    expect(kvstore('get a').bytes).toEqual(bytes);
    expect(kvstore('get b').bytes).toEqual(bytes);
    kvstore(['put', 'text', 'é = @'], '');
    expect(kvstore('get text').out).toBe('é = @');
  });

  test('history shows the message of each write on one line, without its control characters', () => {
    kvstore(['put', 'a', '{}', '--json', '--message', 'one\n\u001b[2J']);
    kvstore(['patch', 'a', '{"n":1}', '--message', 'two']);
    kvstore(['del', 'a', '--message', 'three']);
    expect(kvstore('history a').out).toMatch(/ three\n.* two\n.* one\\n\\u001b\[2J\n/);
    expect(kvstore(['put', 'a', '1', '--message', '.'.repeat(1_025)])).toMatchObject({
      code: 2,
      notices: expect.stringContaining('shorten it to 1024'),
    });
  });

  test('ls --folders lists in byte order, which differs from the order of UTF-16', async () => {
    await Promise.all([kv.put('f/😀', ''), kv.put('f/ｚ/a', '')]);
    expect(kvstore('ls f/ --folders').out).toBe('f/ｚ/\nf/😀\n');
  });

  longTest()('values of 16 MiB, from files and pipes, in listings and in exports', async () => {
    const value = largeValue(16 * MIB);
    writeFileSync(file('large'), value);
    expect(kvstore('put a @large b - --timeout 60s', value).code).toBe(0);
    for (const key of ['a', 'b']) expect(kvstore(`get ${key}`).bytes.equals(value)).toBe(true);
    expect(kvstore('get a b').out).toMatch(/^a +\(16777216 bytes\)$/m);
    expect(kvstore('ls -l').out).toMatch(/^a +\(16777216 bytes\) +1 /m);
    expect(kvstore('ls -o json').out).toMatch(/^\{"key":"a".*"omitted_bytes":16777216/m);
    expect(kvstore('history a').out).toMatch(/\(16777216 bytes\)/);
    expect(kvstore('watch a --key --current --count 1').out).toMatch(/\(16777216 bytes\)/);
    const program = kvstore('watch a --key --current --count 1 -- wc -c');
    expect(program.out.trim()).toBe('16777216');
    expect(kvstore('env a --allow-empty -- true')).toMatchObject({ code: 0 });
    expect(kvstore(['env', '', '--', 'true']).notices).toMatch(/a has 16777216 bytes/);

    writeFileSync(file('exported'), kvstore('export').bytes);
    await kv.deleteRange({ start: ' ' });
    expect(kvstore('import exported --timeout 60s')).toMatchObject({ code: 0, notices: '' });
    for (const key of ['a', 'b']) expect(kvstore(`get ${key}`).bytes.equals(value)).toBe(true);

    writeFileSync(file('larger'), Buffer.concat([value, Buffer.from('x')]));
    expect(kvstore('put c @larger')).toMatchObject({
      code: 2,
      notices: 'kvstore: the value is larger than 16777216 bytes\n',
    });
    expect(kvstore('get c').code).toBe(3);
  });

  test('put --json writes JSON, and a put without a type keeps that of its key', async () => {
    await Promise.all([
      kv.put('flag', true),
      kv.put('name', 'a', { contentType: 'text/csv; charset=utf-8' }),
      kv.put('logo', Uint8Array.of(1), { contentType: 'image/png' }),
    ]);
    expect(kvstore('put flag false --json')).toMatchObject({ code: 0, notices: '' });
    expect((await kv.get('flag'))?.value).toBe(false);
    expect(kvstore('put flag true name b new c')).toMatchObject({ code: 0, notices: '' });
    expect((await kv.get('flag'))?.value).toBe(true);
    expect((await kv.get('name'))?.contentType).toBe('text/csv; charset=utf-8');
    for (const unfit of ['flag yes', 'logo text']) {
      expect(kvstore(`put name c ${unfit}`)).toMatchObject({
        code: 2,
        notices: expect.stringContaining('--content-type'),
      });
    }
    expect((await kv.get('name'))?.value).toBe('b');
    expect(kvstore('put flag yes --content-type text/plain').code).toBe(0);
  });

  test('put takes text for a key of curl -d, for a JSON string, and under a schema for strings', async () => {
    const schemas = { level: { enum: ['info'] }, zip: { type: 'string' }, port: { maximum: 9 } };
    for (const [name, schema] of Object.entries(schemas))
      await kv.call('SchemaSet', { prefix: `typed/${name}`, schema: JSON.stringify(schema) });
    await kv.put('form', 'a', { contentType: 'application/x-www-form-urlencoded' });
    await kv.put('quoted', '1.9', { contentType: 'application/json' });
    const texts = { form: 'b', quoted: '1.10', 'typed/level': 'info', 'typed/zip': '12345' };
    expect(kvstore(`put ${Object.entries(texts).flat().join(' ')}`).code).toBe(0);
    const entries = await kv.getMany(Object.keys(texts));
    expect(entries.map((entry) => entry?.value)).toEqual(Object.values(texts));
    const { notices } = kvstore('put typed/level debug typed/port 99');
    expect(notices).toContain('typed/level');
    expect(await kv.get('typed/port')).toBeUndefined();
    for (const name of Object.keys(schemas))
      await kv.call('SchemaDelete', { prefix: `typed/${name}` });
  });

  test('JSON is written, patched and hinted at, and a put without a value is refused', async () => {
    expect(kvstore('put untyped false').notices).toMatch(/hint: untyped .* --json/);
    const put = (more: string) => kvstore(`txn {"operations":[{"type":"put","key":"doc"${more}}]}`);
    expect(put('')).toMatchObject({ code: 2, notices: expect.stringContaining('"value": ""') });
    expect(put(',"value":""')).toMatchObject({ code: 0 });
    expect(put(',"json":{"id":9007199254740993}')).toMatchObject({ code: 0, notices: '' });
    expect(kvstore('patch doc {"a":1} --if-version 1').code).toBe(3);
    expect(kvstore('patch doc {"price":1.10} --if-version 2').code).toBe(0);
    expect(kvstore('get doc').out).toBe('{"id":9007199254740993,"price":1.10}');
    expect(kvstore('incr window --ttl 1h').out).toBe('1\n');
    expect((await kv.get('window'))?.expiresAt).toBeDefined();
  });

  test('several keys, conditions and exit codes', () => {
    expect(kvstore('put a 1 b 2 --tag x=y --ttl 1h').out).toMatch(/^KEY .*\na +1 +\d+\nb /);
    expect(kvstore('get a b none')).toMatchObject({
      code: 3,
      out: 'KEY  VALUE\na    1\nb    2\n',
      notices: 'kvstore: there is no key none\n',
    });
    const entry = JSON.parse(kvstore('get a -o json').out) as { readonly mod_revision: number };
    expect(entry).toMatchObject({ key: 'a', value: '1', tags: { x: 'y' } });
    expect(kvstore('put a 3 --if-absent').code).toBe(3);
    expect(kvstore(`put a 3 --if-revision ${entry.mod_revision}`).code).toBe(0);
    expect(kvstore(`put a 4 --if-revision ${entry.mod_revision}`).code).toBe(3);
    expect(kvstore('put a 4 --ttl soon').code).toBe(2);
    expect(kvstore('put a').code).toBe(2);
    expect(kvstore('incr n -5').out).toBe('-5\n');
    expect(kvstore('ls').out).toBe('a\nb\nn\n');
    expect(kvstore('del a none').out).toBe('KEY   EXISTED\na     true\nnone  false\n');
    expect(kvstore('del --prefix b n').code).toBe(0);
    expect(kvstore('ls --count').out).toBe('0\n');
  });

  test('del refuses a prefix that reaches into a folder and beyond it, and deletes nothing', () => {
    expect(kvstore('put old/a 1 app/a 1 app2/a 1 apple 1').code).toBe(0);
    const refused = kvstore('del --prefix old/ app');
    expect(refused).toMatchObject({
      code: 2,
      notices: expect.stringMatching(/app\/.*apple.*--literal/s) as string,
    });
    expect(kvstore('ls --count').out).toBe('4\n');
    expect(kvstore('del --prefix old app --literal').code).toBe(0);
    expect(kvstore('ls --count').out).toBe('0\n');
  });

  test('a key with a line break is one key with -0, and an error without', async () => {
    await kv.put('tmp/x\nprod', '');
    expect(kvstore('ls tmp/ -0')).toMatchObject({ out: 'tmp/x\nprod\0', notices: '' });
    expect(kvstore('ls tmp/')).toMatchObject({
      code: 1,
      out: '',
      notices: expect.stringMatching(
        /^kvstore: the key "tmp\/x\\nprod" contains a line break.* -0 /,
      ),
    });
  });

  longTest()(
    'a compressed value is printed whatever its size, or refused in one line',
    async () => {
      const frame = zstdCompressSync(Buffer.alloc(16 * MIB));
      await kv.put('large', Buffer.concat(Array(5).fill(frame)), { contentEncoding: 'zstd' });
      expect(kvstore('get large').bytes.length).toBe(80 * MIB);
      await kv.put('cut', gzipSync('text').subarray(0, 12), { contentEncoding: 'gzip' });
      expect(kvstore('get cut')).toMatchObject({
        code: 1,
        notices: expect.stringMatching(/^kvstore: the value of cut is marked as gzip, .*\n$/),
      });
    },
  );
}
