/** Schemas of 0.2.0 in this version, and schemas of this version while 0.2.0 still runs. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { type NodeOptions, NodeProcess } from '../support/node-process.ts';
import { startRegions } from '../support/clusters/regions.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { restore } from './records/backups.ts';
import { releasedNode } from './fixtures.ts';

const OF_BOTH = { type: 'integer' };
const ONLY_NEW = { type: 'integer', 'x-unit': 'days' };
const VIOLATION = { code: 'SCHEMA_VIOLATION' };

const directory = directoryForEachTest();

const released = () => ({ program: releasedNode('2176e1d4') });
const clientOf = (url: string) => new KvClient(url, { retry: false, timeout: '60s' });

async function start(name: string, options: Partial<NodeOptions> = {}) {
  const dataDir = join(directory.path, name);
  const node = await NodeProcess.start({ dataDir, ...options });
  return { node, kv: clientOf(node.rest) };
}

function setSchema(kv: KvClient, prefix: string, schema: object) {
  return kv.call('SchemaSet', { prefix, schema: JSON.stringify(schema) });
}

test('schemas of 0.2.0 stay in force, and the values that it let pass are restored', async () => {
  const old = await start('a', released());
  await setSchema(old.kv, 'days/', {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $ref: '#/definitions/day',
    minimum: 0,
    definitions: { day: { multipleOf: 86_400_000 } },
  });
  await old.kv.put('days/inexact', 1);
  await old.node.stop();

  const env = { KVSTORE_BACKUP_FOLDER: join(directory.path, 'backups') };
  mkdirSync(env.KVSTORE_BACKUP_FOLDER);
  const upgraded = await start('a');
  await setSchema(upgraded.kv, 'new/', ONLY_NEW);
  await upgraded.node.stop();
  const source = await start('a', { env });
  await eventually(
    'a backup is made',
    async () => {
      const { backups: state } = await source.kv.call('BackupList', {});
      return state?.backups?.[0] !== undefined;
    },
    60_000,
  );
  await source.node.stop();

  const { node, kv } = await start('b', { env });
  expect(await restore(node.rest)).toMatchObject({ phase: 'done' });
  expect(await (await fetch(node.url('days/inexact'))).text()).toBe('1');
  await kv.put('days/exact', 86_400_000);
  expect(await kv.call('SchemaCheck', { prefix: 'days/' })).toMatchObject({
    violations: [{ key: 'days/inexact' }],
  });
  await expect(kv.put('days/negative', -86_400_000)).rejects.toMatchObject(VIOLATION);
  await expect(kv.put('new/a', 1.5)).rejects.toMatchObject(VIOLATION);
});

test('while a 0.2.0 node runs, only a schema that it can enforce is stored', async () => {
  const old = await start('a', released());
  const { kv } = await start('b', { args: ['--join', old.node.rest] });
  await eventually(
    'the new node sets a schema',
    () => setSchema(kv, 'n/', OF_BOTH).then(Boolean, () => false),
    60_000,
  );
  await expect(setSchema(kv, 'n/', ONLY_NEW)).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    message: expect.stringContaining('upgraded') as string,
  });
  await old.kv.put('n/a', 1);
  await expect(old.kv.put('n/a', 1.5)).rejects.toMatchObject(VIOLATION);
});

test('a 0.2.0 standby waits while there is a schema that it cannot enforce', async () => {
  const [primary, standby] = await startRegions(directory.path, [{}, { node: released() }]);
  const [kv, old] = [clientOf(primary.url), clientOf(standby.url)];
  await standby.mirror('follow');
  await standby.catchUp();
  const { schema } = await setSchema(kv, 'n/', ONLY_NEW);
  expect(schema?.warnings?.at(-1)).toMatch(/standby of that version stops following/);
  await eventually(
    'the standby says why it waits',
    async () => JSON.stringify(await standby.mirror()).includes('upgrade the standby'),
    60_000,
  );

  await setSchema(kv, 'n/', OF_BOTH);
  await standby.catchUp();
  expect(await standby.mirror('promote')).toMatchObject({ role: 'primary' });
  await old.put('n/a', 1);
  await expect(old.put('n/a', 1.5)).rejects.toMatchObject(VIOLATION);
  expect(await old.call('SchemaGet', { prefix: 'n/', version: 1 })).toMatchObject({
    schema: { schema: JSON.stringify(ONLY_NEW) },
  });
});
