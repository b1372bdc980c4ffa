/** Schemas and indexes that a release has stored keep their meaning. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { clockAt, releasesWith, unpackNamedStore } from './fixtures.ts';
import { backUp, restore } from './records/backups.ts';
import { DAY_MS, type SchemaStore } from './records/schema-store.ts';

const VIOLATION = { code: 'SCHEMA_VIOLATION' };

const directory = directoryForEachTest();

describe.each(releasesWith('schema'))('%s', (release) => {
  let recorded: SchemaStore;

  beforeEach(() => {
    recorded = unpackNamedStore<SchemaStore>(release, 'schema', join(directory.path, 'released'));
  });

  async function start(name: string, env = {}) {
    const dataDir = join(directory.path, name);
    const node = await Member.start({ dataDir, env: { ...clockAt(recorded.timeMs), ...env } });
    return { node, kv: new KvClient(node.rest, { retry: false, timeout: '60s' }) };
  }

  test('its schema stays in force, and the values that it let pass are restored', async () => {
    const env = { KVSTORE_BACKUP_FOLDER: join(directory.path, 'backups') };
    mkdirSync(env.KVSTORE_BACKUP_FOLDER);
    const source = await start('released', env);
    const schema = JSON.stringify({ type: 'integer', 'x-unit': 'days' });
    await source.kv.call('SchemaSet', { prefix: 'new/', schema });
    await backUp(source.node.rest);
    await source.node.stop();

    const { node, kv } = await start('restored', env);
    expect(await restore(node.rest)).toMatchObject({ phase: 'done' });
    await kv.put('days/exact', DAY_MS);
    const { violations = [] } = await kv.call('SchemaCheck', { prefix: 'days/' });
    expect(violations).toMatchObject(recorded.hasInexact ? [{ key: 'days/inexact' }] : []);
    expect((await kv.get('days/inexact'))?.text()).toBe(recorded.hasInexact ? '1' : undefined);
    await expect(kv.put('days/half', DAY_MS / 2)).rejects.toMatchObject(VIOLATION);
    // Only 0.2.0 enforced the keywords beside a `$ref` of draft 7.
    const negative = await kv.put('days/negative', -DAY_MS).catch((error: unknown) => error);
    expect(negative).toMatchObject(release === '2176e1d4' ? VIOLATION : { version: 1 });
    await expect(kv.put('new/a', 1.5)).rejects.toMatchObject(VIOLATION);
  });

  test('its index answers counts, also for a key that it had left out', async () => {
    const { kv } = await start('released');
    await kv.addIndex('mail', { prefix: 'u/', fields: ['nocase:/mail'], unique: true });
    await kv.put('u/c/1', { team: 'red' });
    expect(await kv.countMatches('team', 'red', { prefix: 'u/c/' })).toBe(1);
    // 0.2.0 did not count the keys that an index leaves out.
    expect(await kv.addIndex('team', { prefix: 'u/', fields: ['/team'] })).toMatchObject({
      keys: 3,
      leftOutKeys: release === '2176e1d4' ? undefined : 0,
    });
  });
});
