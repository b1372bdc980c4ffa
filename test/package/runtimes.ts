/** `kvstore/testing` and its client in runtimes that cannot run the store themselves. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Run } from './tools.ts';

const PROGRAM = `
import { startStore } from 'kvstore/testing';
const store = await startStore();
const changes = store.client.watch('');
await changes.ready;
await store.client.put('greeting', 'hello');
for await (const { value } of changes) {
  console.log(value);
  break;
}
if (process.argv[2] === 'close') await store.close();
console.log('done');`;

/** The environment variable that names the binary of each runtime. */
const RUNTIMES = { Bun: 'KV_BUN', Deno: 'KV_DENO' };

export function testRuntimes(project: string, run: Run): void {
  for (const [name, variable] of Object.entries(RUNTIMES)) {
    const binary = process.env[variable] ?? '';
    const title = `on ${name} (${variable}), a program watches its store, and ends with or without closing it`;
    (binary === '' ? test.skip : test)(title, async () => {
      writeFileSync(join(project, 'watch.mjs'), PROGRAM);
      for (const end of ['close', 'leave']) {
        expect(
          await run(
            project,
            binary,
            'run',
            ...(name === 'Deno' ? ['--allow-all'] : []),
            'watch.mjs',
            end,
          ),
        ).toBe('hello\ndone\n');
      }
    });
  }
}
