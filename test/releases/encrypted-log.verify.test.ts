/** The release 540eda48 refuses a directory whose log is encrypted, and does not mistake it for damage. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesBelow } from '@kvstore/testing';
import { NodeProcess } from '../support/node-process.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { releasedNode } from './fixtures.ts';

const directory = directoryForEachTest();

test('the release names the newer format and changes nothing; the key then opens the directory', async () => {
  const dataDir = directory.path;
  const key = join(dataDir, 'master.key');
  writeFileSync(key, randomBytes(32).toString('base64'), { mode: 0o600 });
  const options = { dataDir, args: ['--encryption-key-file', key] };
  let node = await NodeProcess.start(options);
  const put = await fetch(node.url('greeting'), { method: 'PUT', body: 'only in the log' });
  expect(put.status).toBe(201);
  await node.kill();

  const data = join(dataDir, 'data/standalone');
  const files = () => ['consensus', 'storage'].map((part) => filesBelow(join(data, part)));
  const before = files();
  const program = releasedNode('540eda48');
  expect(await NodeProcess.startFails({ dataDir, program })).toEqual({
    code: 1,
    output: expect.stringMatching(/has format 3.*DATA_DIR_OF_NEWER_VERSION/),
  });
  expect(files()).toEqual(before);

  node = await NodeProcess.start(options);
  expect(await (await fetch(node.url('greeting'))).text()).toBe('only in the log');
  await node.stop();
});
