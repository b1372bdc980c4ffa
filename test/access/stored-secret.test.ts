/** The cluster secret is plain text, even if the data is encrypted. */
import { randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encryptionOf } from '../support/stored/encrypted-data.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

test('the encryption status warns of the secret until it is moved as the warning says', async () => {
  const dataDir = directory.path;
  writeFileSync(join(dataDir, 'master.key'), randomBytes(32).toString('hex'), { mode: 0o600 });
  const args = ['--encryption-key-file', 'master.key'];
  let node = await Member.start({ dataDir, args });
  await fetch(node.url('greeting'), { method: 'PUT', body: 'hello' });
  expect((await encryptionOf(node.rest)).warnings).toEqual([
    expect.stringMatching(/data\/cluster-secret is plain text.*KVSTORE_CLUSTER_SECRET_FILE/),
  ]);
  await node.stop();

  renameSync(join(dataDir, 'data/cluster-secret'), join(dataDir, 'moved'));
  node = await Member.start({ dataDir, args, env: { KVSTORE_CLUSTER_SECRET_FILE: 'moved' } });
  expect((await encryptionOf(node.rest)).warnings).toEqual([]);
  expect(await (await fetch(node.url('greeting'))).text()).toBe('hello');
  await node.stop();
});
