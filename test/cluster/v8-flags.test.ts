/** V8 drops flags between versions, and prints an error for each that it does not know. */
import { join } from 'node:path';
import { NodeProcess, root } from '../support/node-process.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

const BINARIES = {
  'the pinned Node.js': process.execPath,
  'the newest Node.js (KV_NEWEST_NODE)': process.env['KV_NEWEST_NODE'] ?? '',
};

for (const [name, binary] of Object.entries(BINARIES)) {
  (binary === '' ? test.skip : test)(
    `a node serves on ${name} without a complaint of the runtime`,
    async () => {
      const program = [binary, join(root, 'dist/standalone/main.js')] as const;
      const node = await NodeProcess.start({ dataDir: directory.path, program });
      expect((await fetch(node.url('greeting'), { method: 'PUT', body: 'hello' })).status).toBe(
        201,
      );
      expect(await node.stop()).toBe(0);
      expect(node.output).not.toMatch(/unrecognized flag|illegal value|\(node:\d+\)/);
    },
  );
}
