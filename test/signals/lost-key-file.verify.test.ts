/** The file of the master key is lost under a running store of the installed package. */
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { installedPackage, runInstalled } from '../support/installed-package.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

test.each([
  ['emptied', (path: string) => writeFileSync(path, '')],
  ['deleted', (path: string) => rmSync(path)],
])('a key file that is %s is reported, and no start advises a new key', async (_, lose) => {
  const [path, key] = [join(directory.path, 'master.key'), randomBytes(32).toString('hex')];
  const program = [(await installedPackage()).kvstore, 'start'] as const;
  const options = { dataDir: directory.path, program, env: { KVSTORE_ENCRYPTION_KEY_FILE: path } };
  expect((await Member.startFails(options)).output).toContain('openssl rand');
  writeFileSync(path, key);
  let node = await Member.start(options);
  const kvstore = async (...words: string[]) =>
    (await runInstalled(words, { KVSTORE_ENDPOINTS: node.rest })).output;

  lose(path);
  await eventually('the log warns', () => node.output.includes('the master key is unavailable'));
  expect(await kvstore('status')).toContain('kvstore export');
  expect(await kvstore('encryption', 'status')).toContain('a restart would not find');
  expect(await kvstore('member', 'can-stop', 'node-1')).toContain(
    'would not be able to start again',
  );
  await kvstore('put', 'colour', 'blue');
  expect(await kvstore('export')).toContain('colour');
  await node.stop();

  const { output } = await Member.startFails(options);
  expect(output).toContain('a new one cannot open');
  expect(output).not.toContain('openssl');
  writeFileSync(path, key);
  node = await Member.start(options);
  expect(await kvstore('get', 'colour')).toContain('blue');
  await node.stop();
});
