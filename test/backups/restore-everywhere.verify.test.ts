/** A backup is restored on all three machines of `kvstore configure --secure`, with the installed package. */
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { needsRootOnLinux } from '@kvstore/testing';
import { stopPrograms } from '../etcd/programs/programs.ts';
import { PrivateNetwork, type Shell } from '../support/host/private-network.ts';
import { installedPackage } from '../support/installed-package.ts';
import { OFFLINE_AWS } from '../support/offline-aws.ts';
import type { Program } from '../support/program.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const TEST_MS = 400_000;
const HOSTS = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;
const [FIRST, SECOND, THIRD] = HOSTS;

const directory = temporaryDirectory();
const shells = new Map<string, Shell>();
const nodes = new Map<string, Program>();
let prepared: Promise<void> | undefined;

beforeEach(async () => {
  needsRootOnLinux();
  await (prepared ??= makeBackup());
  await on(FIRST, 'rm -r ../../backups; cp -a ../../first-backups ../../backups').result();
  for (const host of HOSTS) {
    const output = await on(host, 'rm -rf data aside; kvstore restore').result();
    expect(output).toContain('Leave their data directories empty');
  }
}, TEST_MS);
afterEach(() => Promise.all([...nodes.values()].map((node) => node.stop('SIGKILL'))));
afterAll(async () => {
  await stopPrograms();
  directory.remove();
});

async function makeBackup(): Promise<void> {
  const PATH = `${dirname((await installedPackage()).kvstore)}:${process.env['PATH']}`;
  const network = new PrivateNetwork(directory.path, { PATH, ...OFFLINE_AWS }, '');
  const laptop = await network.add('laptop', '10.0.9.9');
  for (const host of HOSTS) shells.set(host, await network.add(host));
  const backups = join(directory.path, 'backups');
  mkdirSync(backups);
  await laptop(
    `kvstore configure --to ../machines --secure --backup-folder ${backups} ${FIRST}`,
  ).result();
  const node = start(FIRST);
  await kvstore(FIRST, 'init --timeout 1m').result();
  // A backup before the write gives the restorable times a length, whenever the automatic one runs.
  await untilPrints(FIRST, 'backup now', /\dZ-\d/);
  await kvstore(FIRST, 'put greeting hello --timeout 1m').result();
  await untilPrints(FIRST, 'backup now', /\dZ-\d/);
  await node.stop();
  await laptop(
    `kvstore configure --to ../machines ${SECOND} ${THIRD}; cp -a ../backups ../first-backups`,
  ).result();
}

function on(host: string, script: string): Program {
  return shells.get(host)!(`cd ../machines/${host}\n${script}`);
}

function start(host: string, flags = ''): Program {
  nodes.set(host, on(host, `exec kvstore start ${flags}`));
  return nodes.get(host)!;
}

/** Runs a command on a machine, against its own node. */
function kvstore(host: string, words: string): Program {
  const connection = `--endpoints https://${host}:8080 --ca-file ca.crt --token-file auth-token`;
  return on(host, `kvstore ${words} ${connection}`);
}

function untilPrints(host: string, words: string, pattern: RegExp): Promise<void> {
  return nodes
    .get(host)!
    .until(`${words} prints ${pattern}`, async () =>
      pattern.test(await kvstore(host, words).result().catch(String)),
    );
}

const untilServes = (host: string) => untilPrints(host, 'get greeting', /hello/);

async function expectRefusal(node: Program): Promise<void> {
  expect(await node.exited).toBe(1);
  expect(node.output).toMatch(/another store was found at https:.*move the contents of .* aside/);
}

async function startEmpty(host: string, flags = ''): Promise<void> {
  await on(host, 'mv data aside').result();
  start(host, flags);
}

test(
  'of nodes that start together one serves, and the others join it once they are empty',
  async () => {
    for (const host of HOSTS) start(host);
    const isRefused = (host: string) => nodes.get(host)!.output.includes('another store was found');
    await nodes.get(FIRST)!.until('two nodes give way', () => HOSTS.filter(isRefused).length === 2);
    const refused = HOSTS.filter(isRefused);
    const winner = HOSTS.find((host) => !refused.includes(host))!;
    await untilServes(winner);
    for (const host of refused) {
      await expectRefusal(nodes.get(host)!);
      await startEmpty(host);
    }
    await untilPrints(winner, 'status', /3 of 3 members(.*voter){3}/s);
  },
  TEST_MS,
);

test(
  'of nodes that start in turn the first serves, and the others stay off while it is down',
  async () => {
    const first = start(FIRST);
    await untilServes(FIRST);
    for (const host of [SECOND, THIRD]) await expectRefusal(start(host));
    await first.stop();
    await expectRefusal(start(SECOND));
    await on(SECOND, 'rm data/standalone/other-store').result();
    start(SECOND);
    await untilServes(SECOND);
  },
  TEST_MS,
);

test(
  'nodes that are cut off each serve, and raise the alarm when they meet',
  async () => {
    for (const host of HOSTS) await on(host, 'ip link set lan down').result();
    for (const host of HOSTS) start(host);
    for (const host of HOSTS) await untilServes(host);
    for (const host of HOSTS) await on(host, 'ip link set lan up').result();
    for (const host of HOSTS) {
      await untilPrints(host, 'status', /OTHER_STORE/);
      await untilServes(host);
    }
  },
  TEST_MS,
);

test(
  'a store that has grown meanwhile raises the alarm at each member',
  async () => {
    await on(THIRD, 'ip link set lan down').result();
    for (const host of [FIRST, THIRD]) start(host);
    await startEmpty(SECOND);
    for (const host of HOSTS) await untilServes(host);
    await on(THIRD, 'ip link set lan up').result();
    await untilPrints(FIRST, 'status', /(OTHER_STORE[^\n]*10.0.0.3.*){2}/s);
  },
  TEST_MS,
);

test(
  'a store whose certificate is not trusted stops no node',
  async () => {
    const other = on(
      SECOND,
      `kvstore configure --to other --secure --backup-folder "$PWD/other" ${SECOND}
    exec kvstore start --tls-cert-file other/${SECOND}/tls.crt --tls-key-file other/${SECOND}/tls.key`,
    );
    nodes.set(SECOND, other);
    await other.untilPrinted('serves: node-1');
    start(FIRST);
    await untilServes(FIRST);
  },
  TEST_MS,
);

test(
  'each point of --list can be restored, and a missing backup key is named',
  async () => {
    const list = await on(FIRST, 'kvstore restore --list').result();
    const [, from, to] = /--time (\S+) to (\S+)/.exec(list)!;
    const points = [`--time ${from}`, `--time ${to}`, ...list.match(/--(from|backup) \S+/g)!];
    for (const point of points) await on(FIRST, `rm -r data; kvstore restore ${point}`).result();
    const withoutKey = on(FIRST, 'cd ../..; kvstore restore --list --backup-folder backups');
    await expect(withoutKey.result()).rejects.toThrow(/needs the key.*NOT_FOUND/s);
  },
  TEST_MS,
);

test(
  'in the restored cluster backup_node takes over, and can-stop checks the files of its own machine',
  async () => {
    const flags = '--backup-node node-3';
    start(FIRST, flags);
    for (const host of [SECOND, THIRD]) {
      await startEmpty(host, flags);
      await untilServes(host);
    }
    await untilPrints(THIRD, 'member can-stop', /yes: node-3.*node-3 makes the backups/s);
    const canStop = () => on(THIRD, '. ../admin.env; kvstore member can-stop');
    for (const file of ['cluster-secret', 'tls.key', 'auth-token']) {
      await on(THIRD, `mv ${file} lost`).result();
      await nodes.get(THIRD)!.until(`can-stop misses ${file}`, async () => {
        const command = canStop();
        return (await command.exited) === 3 && command.output.includes(file);
      });
      await on(THIRD, `mv lost ${file}`).result();
      await untilPrints(THIRD, 'member can-stop', /yes: node-3/);
    }
  },
  TEST_MS,
);
