/**
 * Release 0.2.0 does not support options on indexed fields, and must never mistake such a field for
 * a plain one.
 */
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { kvstore } from '../support/command-line.ts';
import { NodeProcess } from '../support/node-process.ts';
import { startRegions } from '../support/clusters/regions.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { releasedNode } from './fixtures.ts';

const MAIL = { prefix: 'u/', fields: ['nocase:/mail'], unique: true };
const directory = directoryForEachTest();
const clientOf = (url: string): KvClient => new KvClient(url, { timeout: '60s' });

test('a 0.2.0 gateway refuses options and counts, and its index answers counts after the upgrade', async () => {
  const dataDir = directory.path;
  const old = await NodeProcess.start({ dataDir, program: releasedNode('2176e1d4') });
  let kv = clientOf(old.rest);
  const refused = { code: 'INVALID_ARGUMENT' };
  for (const field of ['nocase:/mail', 'each:/mails']) {
    await expect(kv.addIndex('mail', { fields: [field] })).rejects.toMatchObject(refused);
  }
  for (const key of ['a/1', 'b/1']) await kv.put(key, { team: 'red' });
  await kv.put('c/1', {});
  await kv.addIndex('team', { fields: ['/team'] });
  await expect(kv.countMatches('team', 'red')).rejects.toMatchObject(refused);
  expect(await kv.findOne('team', 'red', { prefix: 'b/' })).toMatchObject({ key: 'b/1' });
  await old.stop();

  kv = clientOf((await NodeProcess.start({ dataDir })).rest);
  await kv.addIndex('mail', MAIL);
  await kv.put('c/1', { team: 'red' });
  expect(await kv.countMatches('team', 'red', { prefix: 'c/' })).toBe(1);
  expect(await kv.addIndex('team', { fields: ['/team'] })).toMatchObject({
    keys: 3,
    leftOutKeys: undefined,
  });
}, 120_000);

test('a 0.2.0 standby asks for an upgrade and is not promoted, until the index is removed', async () => {
  const [primary, standby] = await startRegions(directory.path, [
    {},
    { node: { program: releasedNode('2176e1d4') } },
  ]);
  const kv = clientOf(primary.url);
  await kv.put('u/1', { mail: 'Ann' });
  await standby.mirror('follow');
  await standby.catchUp();
  await kv.addIndex('mail', MAIL);
  const asksForUpgrade = async () =>
    JSON.stringify(await standby.mirror()).includes('upgrade the standby');
  await eventually('the standby reports the index', asksForUpgrade, 60_000);
  expect(await standby.call('GET', 'admin/indexes')).toEqual({ indexes: [] });
  const promotion = await kvstore(standby.url, 'mirror', 'promote');
  expect(promotion.output).toMatch(/Nothing was changed.*upgrade the standby/);
  expect([await primary.mirror(), await standby.mirror()]).toMatchObject([
    { role: 'primary' },
    { role: 'standby' },
  ]);

  await kv.call('IndexRemove', { name: 'mail' });
  await kv.put('u/2', { mail: 'Bob' });
  await standby.catchUp();
  expect(await standby.call('GET', 'keys/u/2')).toEqual({ mail: 'Bob' });
}, 180_000);
