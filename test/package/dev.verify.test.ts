/** `npm run dev`. Other tests run from the same sources, so this one adds a file and changes none. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@kvstore/testing';
import { root } from '../support/member.ts';
import { Program } from '../support/program.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const START_MS = 300_000;
const ADDED_FILE = join(root, 'libs/consensus/raft/src/added-by-a-test.txt');

const directory = directoryForEachTest();

test.each([
  ['standalone', []],
  ['node', ['node']],
])('apps/%s runs under the inspector, and keeps its data at a restart', async (app, words) => {
  const [http, inspector, link] = [await freePort(), await freePort(), await freePort()];
  const main = join(root, 'scripts/dev/main.ts');
  const dev = new Program([process.execPath, main, ...words, `--inspect=${inspector}`], {
    cwd: directory.path,
    env: {
      KVSTORE_HTTP_PORT: String(http),
      KVSTORE_GRPC_PORT: '0',
      KVSTORE_METRICS_PORT: '0',
      KVSTORE_LINK_PORT: String(link),
      ...(app === 'node' && { KVSTORE_PEERS: `node-1=127.0.0.1:${link}` }),
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const until = (condition: () => Promise<boolean>) => dev.until('an answer', condition, START_MS);
  const key = `http://127.0.0.1:${http}/api/v1/keys/greeting`;
  const succeeds = (init?: RequestInit): Promise<boolean> =>
    fetch(key, init).then(
      ({ ok }) => ok,
      () => false,
    );

  async function inspectedProcess(): Promise<{ id: string; url: string }> {
    const answer = await fetch(`http://127.0.0.1:${inspector}/json`);
    return ((await answer.json()) as [{ id: string; url: string }])[0];
  }

  try {
    await until(() => succeeds({ method: 'PUT', body: 'hello' }));
    const first = await inspectedProcess();
    expect(first.url).toContain(`apps/${app}/src/main.ts`);

    writeFileSync(ADDED_FILE, '');
    await until(async () => (await inspectedProcess().catch(() => first)).id !== first.id);
    await until(succeeds);
    expect(await (await fetch(key)).text()).toBe('hello');
  } finally {
    await Promise.all([dev.stop(), dev.ended]);
    rmSync(ADDED_FILE, { force: true });
  }
});
