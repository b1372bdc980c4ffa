/** `apply`, `revert` and `history --prefix`. `folder-plans.test.ts` of the gateway has their plans. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { some } from '@kvstore/testing';
import type { Session } from './session.ts';

export function testFolders({ kv, kvstore, file, started }: Session): void {
  function folderOf(files: Readonly<Record<string, string>>): void {
    rmSync(file('config'), { recursive: true, force: true });
    mkdirSync(file('config'));
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(file(`config/${name}`)), { recursive: true });
      writeFileSync(file(`config/${name}`), text);
    }
  }

  async function stored(prefix = 'app/'): Promise<Record<string, unknown>> {
    const entries = await Array.fromAsync(kv.list(prefix));
    return Object.fromEntries(entries.map(({ key, value }) => [key.slice(prefix.length), value]));
  }

  test('apply reads every format, as documents or flattened', async () => {
    folderOf({
      'a.json': '\ufeff{"key": "k", "value": 9007199254740993}\r\n',
      'eu/b.yml': 'db: { port: 1 }',
      'c.toml': '[db]\nport = 2',
      'd.properties': 'db.port=3\nlog=on\nlog.level=info',
      'e/.env': 'PORT=4\nDIR="#a\\\\"',
      'list.yaml': '- 5',
      'map.yaml':
        'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: m }\ndata: { level: info, empty: }',
      '.git/config': 'not read',
      'README.md': 'not read',
      'e/.env.example': 'not read',
      'list.yaml~': 'not read',
      'Thumbs.db': 'not read',
    });
    expect(kvstore('apply config --prefix app').code).toBe(0);
    expect(await stored()).toEqual({
      a: { key: 'k', value: 9007199254740993n },
      'eu/b': { db: { port: 1 } },
      c: { db: { port: 2 } },
      d: { db: { port: '3' }, log: 'on', 'log.level': 'info' },
      e: { PORT: '4', DIR: '#a\\\\' },
      list: [5],
      map: { level: 'info' },
    });
    expect(kvstore('apply config --prefix app --flatten --prune').code).toBe(0);
    expect(await stored()).toEqual({
      'a/key': 'k',
      'a/value': 9007199254740993n,
      'eu/b/db/port': 1,
      'c/db/port': 2,
      'd/db/port': '3',
      'd/log': 'on',
      'd/log.level': 'info',
      'e/PORT': '4',
      'e/DIR': '#a\\\\',
      list: [5],
      'map/level': 'info',
    });
  });

  test('apply writes only the difference, in one revision, and revert undoes it', async () => {
    const long = Object.fromEntries(Array.from({ length: 9 }, (_, n) => [`member${n}`, n]));
    await kv.put('app/same', 1);
    await kv.put('app/doc', long, { tags: { team: 'a' } });
    await kv.put('app2/other', 1);
    const { revision } = await kv.put('app/old\n', '\u001b[2J');
    const before = await stored();
    folderOf({
      'same.json': '1',
      'doc.json': JSON.stringify({ ...long, member0: 'x' }),
      'new.json': '2',
    });
    const difference = String.raw`~ app/doc
     {
    -  "member0": 0,
    +  "member0": "x",
       "member1": 1,
       "member2": 2,
+ app/new  2
- app/old\n  "\u001b[2J"
`;
    expect(kvstore('apply config --prefix app --prune --check')).toMatchObject({
      code: 3,
      out: '~ app/doc\n+ app/new\n- app/old\\n\n',
    });
    expect(kvstore('apply config --prefix app --check -o json').out).toBe(
      '{"change":"update","key":"app/doc"}\n{"change":"create","key":"app/new"}\n',
    );
    expect(kvstore('apply config --prefix app --prune --values -m Why').out).toBe(
      `${difference}revision ${revision + 1}: 1 created, 1 updated, 1 deleted\n`,
    );
    expect(await kv.get('app/doc')).toMatchObject({ tags: { team: 'a' } });
    expect(kvstore('apply config --prefix app --prune --check').code).toBe(0);
    expect(kvstore('history --prefix app/ --patch --limit 1').out.replace(/Date: .*/, 'Date')).toBe(
      `revision ${revision + 1}\nDate\n\n    Why\n\n${difference}`,
    );

    expect(kvstore(`revert app --revision ${revision}`).code).toBe(0);
    expect(await stored()).toEqual(before);
    expect(JSON.parse(kvstore('history --prefix app/ --limit 1 -o json').out)).toMatchObject({
      revision: revision + 2,
      message: `Revert to revision ${revision}`,
      change_count: 3,
    });
    expect(await stored('app2/')).toEqual({ other: 1 });
  });

  test('kv.config reads a flattened file as it was written, also with slashes in its names', async () => {
    const written = {
      routes: { '/': 'root', '/api': { v: 1 } },
      db: { '': 1 },
      log: { a: { b: [] }, c: {} },
    };
    folderOf({ 'gw.json': JSON.stringify(written, undefined, 2) });
    expect(kvstore('apply config --prefix app --flatten').code).toBe(0);
    expect(Object.keys(await stored())).toEqual(['gw/db', 'gw/log/a/b', 'gw/log/c', 'gw/routes']);
    const config = await kv.config('app/gw/');
    await config.close();
    expect(config.value).toEqual(written);

    expect(kvstore('apply config --prefix app --prune').notices).toContain('add --flatten');
    expect(kvstore('apply config --prefix app --prune --no-flatten').code).toBe(0);
    expect(await stored()).toEqual({ gw: written });
  });

  const OTHER_FORMS = [
    ['app/s', '--flatten'],
    ['app/s/db', '--flatten'],
    ['app/s/db.host', '--flatten'],
    ['app/s/db/host', '--no-flatten'],
  ] as const;

  test.each(some(OTHER_FORMS, 1))(
    'apply does not leave %s beside the form of %s',
    async (key, form) => {
      await kv.put(key, 'old');
      folderOf({ 's.properties': 'db.host=new' });
      expect(kvstore(`apply config --prefix app ${form}`)).toMatchObject({
        code: 2,
        notices: expect.stringContaining(`add --prune, or delete ${key}`),
      });
    },
  );

  test('without a reader of its output, apply still writes, and --check still fails', async () => {
    folderOf({ 'a.json': '1', 'b.json': '2' });
    const withoutReader = (...options: readonly string[]) => {
      const { child, ended } = started(['apply', 'config', '--prefix', 'app', ...options]);
      child.stdout.destroy();
      return ended;
    };
    expect([await withoutReader('--check'), await withoutReader()]).toEqual([3, 0]);
    expect(await stored()).toEqual({ a: 1, b: 2 });
  });

  test('revert asks whether a name means its key, and --key leaves the others alone', async () => {
    const { revision } = await kv.atomic().set('app/db', 1).set('app/db/x', 1).commit();
    await kv.atomic().set('app/db', 2).set('app/db/x', 2).set('app/db2', 2).commit();
    expect(kvstore(`revert app/db --revision ${revision}`).notices).toContain('add --key');
    expect(kvstore(`revert app/db --revision ${revision} --key`).code).toBe(0);
    expect(await stored()).toEqual({ db: 1, 'db/x': 2, db2: 2 });
  });

  test('revert needs a flag to empty a folder or to change jobs, and names the revision before a bad one', async () => {
    const { revision: first } = await kv.put('app/a', 1);
    await kv.queue('mail', { prefix: 'app/' }).add(1);
    const { revision: bad } = await kv.put('app/a', 2);
    const refusals = [
      [`--revision ${first}`, /the queue "app\/mail\/".*add --allow-jobs/],
      [`--revision ${first - 1} --allow-jobs`, /deletes all that is there.*add --allow-empty/],
    ] as const;
    for (const [flags, message] of refusals) {
      const { code, notices } = kvstore(`revert app ${flags}`);
      expect([code, notices]).toEqual([2, expect.stringMatching(message)]);
    }
    expect(kvstore(`revert app --revision ${bad}`).notices).toContain(`--revision ${bad - 1}`);
    expect(kvstore(`revert app --revision ${first} --allow-jobs`).code).toBe(0);
    expect(await stored()).toEqual({ a: 1 });
  });

  test('a schema refuses the whole folder, and text that it accepts is no lasting difference', async () => {
    await kv.call('SchemaSet', { prefix: 'checked/s/level', schema: '{"enum": ["info"]}' });
    folderOf({ 's.yaml': 'level: loud\nport: 1' });
    for (const check of [' --check', ''])
      expect(kvstore(`apply config --prefix checked --flatten${check}`)).toMatchObject({
        code: 2,
        notices: expect.stringContaining('"checked/s/level" does not match the schema'),
      });
    expect(await stored('checked/')).toEqual({});
    await kv.put('staging/s/level', 'info');
    expect(kvstore('apply --from-prefix staging --prefix checked').code).toBe(0);
    expect(await stored('checked/')).toEqual({ 's/level': 'info' });
    folderOf({ 's.yaml': 'level: info' });
    expect(kvstore('apply config --prefix checked --flatten --check').code).toBe(0);
    await kv.call('SchemaDelete', { prefix: 'checked/s/level' });
  });

  const BAD_FOLDERS: readonly [Record<string, string>, RegExp][] = [
    [{ '.gitkeep': '' }, /config has no keys/],
    [{ 'a.json': '1', 'b.ymal': '' }, /b.ymal is not a file that ends in/],
    [{ 'a.json': '1', 'a.yaml': '2' }, /a.json and config\/a.yaml both give the key "app\/a"/],
    [{ 'a.json': '' }, /a.json: invalid JSON: line 1/],
    [{ 'a.yaml': 'a: 1\n---\na: 2' }, /a.yaml: line \d.*a file of its own/],
    [{ 'a.properties': 'a=1\n<<<<<<< HEAD\nb=1' }, /a.properties: line 2: this marks a conflict/],
    [{ 'held.json': '1' }, /app\/held has a lease/],
  ];

  test.each(some(BAD_FOLDERS, 2))(
    'apply refuses the folder %j, and deletes nothing',
    async (files, cause) => {
      const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 600 });
      await Promise.all([kv.put('app/kept', 1), kv.put('app/held', 1, { lease })]);
      folderOf(files);
      const { code, notices } = kvstore('apply config --prefix app --prune');
      expect({ code, notices }).toEqual({ code: 2, notices: expect.stringMatching(cause) });
      expect(await stored()).toEqual({ kept: 1, held: 1 });
    },
  );

  test('apply refuses a missing folder, a circle of links, and an empty or overlapping source', () => {
    folderOf({ 'a.json': '1' });
    symlinkSync('.', file('config/loop'));
    const refusalOf = (source: string) => kvstore(`apply ${source} --prefix app --prune`).notices;
    expect(refusalOf('missing')).toContain('cannot read missing (ENOENT)');
    expect(refusalOf('config')).toContain('links to a folder above it');
    expect(refusalOf('--from-prefix none')).toContain('no key begins with "none/"');
    expect(refusalOf('--from-prefix app/eu')).toContain('overlap');
  });
}
