/** V8 drops flags between versions, and prints an error for each that it does not know. */
import { NodeProcess } from '../support/node-process.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

test('a node serves without a complaint of the runtime', async () => {
  const node = await NodeProcess.start({ dataDir: directory.path });
  expect((await fetch(node.url('greeting'), { method: 'PUT', body: 'hello' })).status).toBe(201);
  expect(await node.stop()).toBe(0);
  expect(node.output).not.toMatch(/unrecognized flag|illegal value|\(node:\d+\)/);
});
