/** The addresses that the installed package prints, and those that clients know, lead to the store. */
import { join } from 'node:path';
import { stopPrograms } from '../etcd/programs/programs.ts';
import { installedPackage, runInstalled } from '../support/installed-package.ts';
import { PrivateNetwork, type Shell } from '../support/host/private-network.ts';
import type { Program } from '../support/program.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const TEST_MS = 300_000;
let directory: ReturnType<typeof temporaryDirectory>;
let kvstore: string;
/** A shell on an isolated machine, where the default ports are free. */
let shell: Shell;

beforeEach(async () => {
  directory = temporaryDirectory();
  const network = new PrivateNetwork(directory.path, { PATH: process.env['PATH'] }, '');
  ({ kvstore } = await installedPackage());
  shell = await network.add('10.0.0.1');
}, TEST_MS);
afterEach(async () => {
  await stopPrograms();
  directory.remove();
});

/** Resolves when the program has printed its banner. */
async function start(words: string, variables = ''): Promise<Program> {
  const program = shell(`${variables} exec ${kvstore} ${words}`);
  await program.untilPrinted('/keys/greeting');
  return program;
}

test.each([
  ['start --host 0.0.0.0 --isolated-network true --link-port 0', '10.0.0.1'],
  ['start', 'kv.example.com'],
  ['cluster --nodes 1', 'kv.example.com'],
])(
  'the line "try" of kvstore %s works with a certificate for only %s',
  async (words, host) => {
    await runInstalled(['certificates', '--to', directory.path, `server=${host}`]);
    const files = join(directory.path, 'server');
    const { output } = await start(
      words,
      `KVSTORE_TLS_CERT_FILE=${files}.crt KVSTORE_TLS_KEY_FILE=${files}.key`,
    );
    expect(output).toMatch(new RegExp(`console +https://${host}:8080/`));
    const [curl = ''] = /curl .*/.exec(output) ?? [];
    expect(await shell(`${curl} --fail`).result()).toContain('revision');
  },
  TEST_MS,
);

test(
  'a replacement serves on the ports of the replaced node, also after a restart',
  async () => {
    const run = (words: string): Promise<string> => shell(`${kvstore} ${words}`).result();
    const cluster = await start('cluster --etcd-port 2379');
    await run('put greeting hello');
    await run('cluster stop node-1');
    for (const node of ['node-1', 'node-4']) {
      expect(await run(`cluster replace ${node}`)).toContain(
        `ports of ${node}: http://127.0.0.1:8080`,
      );
      expect(await run('get greeting')).toContain('hello');
    }
    await cluster.stop();
    const { output } = await start('cluster --etcd-port 2379');
    expect(output).toMatch(/node-5 .*:8080 .*:9090 .*:2379 .*:2112\/.*\n *node-2 .*:8081 /);
    expect(await run('get greeting')).toContain('hello');
  },
  TEST_MS,
);
