/** A watch that uses what its gateway does not know yet says that the gateway needs an upgrade. */
import { KvClient } from '@kvstore/client';
import { NodeProcess } from '../../support/node-process.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { releasedNode } from '../fixtures.ts';

const directory = directoryForEachTest();

test.each([
  ['de9cc9d3', { current: true, limit: 2 }],
  ['2176e1d4', { current: true, index: 'created' }],
] as const)('%s refuses a watch with %j', async (release, options) => {
  const node = await NodeProcess.start({ dataDir: directory.path, program: releasedNode(release) });
  await expect(new KvClient(node.rest).watch('chat/', options).next()).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining('upgrade the gateway'),
  });
});
