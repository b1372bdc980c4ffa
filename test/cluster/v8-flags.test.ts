/** V8 drops flags between versions, and prints an error for each that it does not know. */
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

test('a node serves without a complaint of the runtime', async () => {
  const node = await Member.start({ dataDir: directory.path });
  expect((await fetch(node.url('greeting'), { method: 'PUT', body: 'hello' })).status).toBe(201);
  expect(await node.stop()).toBe(0);
  expect(node.output).not.toMatch(/unrecognized flag|illegal value|\(node:\d+\)/);
});
