/** `import` and `export`, and `txn`, which reads the same formats. */
import { writeFileSync } from 'node:fs';
import { longTest } from '@kvstore/testing';
import { type Session, until } from './session.ts';

export function testImportAndExport(session: Session): void {
  const { kv, kvstore, file, started } = session;

  test('import and txn read YAML', async () => {
    writeFileSync(file('keys.yaml'), 'name: Ada\nlimits:\n  rate: 1.50\n');
    writeFileSync(file('users.yml'), '- id: bob\n  age: 36\n');
    const transaction = `transaction:
  operations:
    - type: PUT
      key: "name"
      value: Ada L.
      conditions:
        - if_version_match: 1`;
    expect(kvstore('import keys.yaml')).toMatchObject({ code: 0 });
    expect(kvstore('import users.yml --key-column id')).toMatchObject({ code: 0 });
    expect(kvstore('txn -', transaction)).toMatchObject({ code: 0 });
    const texts = (await kv.getMany(['name', 'limits', 'bob'])).map((entry) => entry?.text());
    expect(texts).toEqual(['Ada L.', '{"rate":1.50}', '{"id":"bob","age":36}']);
    const unmet = 'transaction: {compare: [{key: name, target: exists, number: 0}]}';
    expect(kvstore('txn -', unmet).code).toBe(3);
  });

  test('text that a schema validates reaches programs as it was written', async () => {
    const schemas = {
      'checked/log/level': { enum: ['info', 'debug'] },
      'checked/version': { type: 'string' },
      'checked/port': { type: 'integer', maximum: 65_535 },
    };
    for (const [prefix, schema] of Object.entries(schemas))
      await kv.call('SchemaSet', { prefix, schema: JSON.stringify(schema) });
    writeFileSync(file('app.toml'), 'version = "1.10"\nport = 80\n[log]\nlevel = "info"\n');
    for (const option of [' --if-absent', ''])
      expect(kvstore(`import app.toml --flatten --prefix checked/${option}`).code).toBe(0);
    const entries = await kv.getMany(Object.keys(schemas));
    expect(entries.map((entry) => entry?.value)).toEqual(['info', '1.10', 80]);
    const program = ['sh', '-c', 'echo $LOG_LEVEL $VERSION $PORT'];
    expect(kvstore(['env', 'checked', '--', ...program]).out).toBe('info 1.10 80\n');
    const refusalOf = (text: string) =>
      kvstore('import - --format properties --prefix checked/', text).notices;
    expect(refusalOf('log/level=inof')).toMatch(/must be .*(allowed|one of)/);
    expect(refusalOf('port=99999')).toMatch(/<= 65535.*Read as a string.*must be integer/);
    for (const prefix of Object.keys(schemas)) await kv.call('SchemaDelete', { prefix });
  });

  test('keys go into a file and back with all their attributes', async () => {
    await kv.put('a/text', 'é\n');
    await kv.put('a/bytes', Uint8Array.of(0, 255), { tags: { b: 'c' } });
    await kv.put('a/json', { x: [1] }, { ttl: '1h' });
    await kv.put('a/packed', Uint8Array.of(1, 2), { contentEncoding: 'gzip' });
    const lease = await kv.lease('30s');
    await kv.put('a/leased', '', { lease: lease.id });
    const exported = kvstore('export a/');
    expect(exported.notices).toBe('kvstore: left out 1 key with a lease\n');
    await lease.release();
    const before = await kv.getMany(['a/text', 'a/bytes', 'a/json', 'a/packed']);
    await kv.deleteRange('a/');
    expect(kvstore('import -', exported.out)).toMatchObject({
      code: 0,
      out: 'WRITTEN  EXISTED  LEASED\n4        0        0\n',
    });
    for (const entry of before) {
      const { value, encoding, content_type, content_encoding, tags } = entry!.toJSON();
      expect((await kv.get(entry!.key))?.toJSON()).toMatchObject({
        value,
        encoding,
        content_type,
        tags,
        ...(content_encoding && { content_encoding }),
      });
    }
    const left = (await kv.get('a/json'))!.expiresAt!.getTime() - Date.now();
    expect(left / 60_000).toBeCloseTo(60, 0);
    expect(kvstore('import - --if-absent -o json', exported.out).out).toBe(
      '{"written":0,"existed":4,"leased":0}\n',
    );
  });

  test('an export asks which of several namespaces, and keeps the time of expiry', async () => {
    const shop = kv.namespace('shop');
    await shop.put('token', 'secret', { ttl: '1h' });
    const expiresAt = (await shop.get('token'))?.expiresAt?.toISOString();
    const [unnamed, named] = [kvstore('export'), kvstore('export -n shop')];
    await shop.delete('token');
    expect(unnamed).toMatchObject({ code: 2, out: '' });
    expect(unnamed.notices).toContain('has keys in shop: choose one with --namespace');
    expect(JSON.parse(named.out)).toEqual({
      key: 'token',
      value: 'secret',
      content_type: expect.any(String) as string,
      expires_at: expiresAt,
    });
  });

  test('a file is checked before the first write, and a pipe stops at its bad line', async () => {
    const lines = ['a', 'b', 'k'.repeat(2_000), 'c'].map((key) => `{"key":"${key}","value":""}\n`);
    writeFileSync(file('bad'), lines.join(''));
    expect(kvstore('import bad')).toMatchObject({
      code: 2,
      notices: expect.stringMatching(/^kvstore: line 3: .* 1024. Stopped after 0 keys written\n$/),
    });
    expect(await kv.count()).toBe(0);
    expect(kvstore('import -', lines.join('')).notices).toMatch(
      /line 3: .* after 2 keys written\n$/,
    );
    expect(await Array.fromAsync(kv.keys())).toEqual(['a', 'b']);
  });

  test('a .env file and an export of no keys are imported', async () => {
    writeFileSync(file('app.env'), 'export URL="a b" # comment\r\nPORT: 80\r\n');
    expect(kvstore('import app.env --prefix app/')).toMatchObject({ code: 0, notices: '' });
    const entries = await kv.getMany(['app/URL', 'app/PORT']);
    expect(entries.map((entry) => entry?.value)).toEqual(['a b', '80']);
    expect(kvstore('import - -o json', kvstore('export none/').out)).toMatchObject({
      code: 0,
      out: '{"written":0,"existed":0,"leased":0}\n',
      notices: 'kvstore: standard input has no keys\n',
    });
  });

  test('a transaction is read as an import is', async () => {
    const text = '{"operations": [{"type": "put", "key": "a", "value": "café"}]}';
    expect(kvstore('txn -', Buffer.from(text, 'latin1'))).toMatchObject({
      code: 2,
      notices: expect.stringContaining('line 1 is not UTF-8'),
    });
    expect(kvstore('txn -', Buffer.from(`\uFEFF${text}`, 'utf16le')).code).toBe(0);
    expect((await kv.get('a'))?.text()).toBe('café');
    expect(kvstore('txn - -n one', text.replace('{', '{"namespace": "two", ')).code).toBe(2);
  });

  longTest()('an import that was killed is repeated', async () => {
    const lines = Array.from({ length: 20_000 }, (_, i) => `{"key":"k${i}","value":"${i}"}\n`);
    writeFileSync(file('many'), lines.join(''));
    const first = started(['import', 'many']);
    await until(async () => (await kv.count()) > 0);
    first.child.kill('SIGKILL');
    await first.ended;
    expect(await kv.count()).toBeLessThan(20_000);
    expect(kvstore('import many').out).toContain('\n20000 ');
    expect(await kv.count()).toBe(20_000);
  });
}
