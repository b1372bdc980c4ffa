/**
 * Follows "Three machines" of docs/operate/setup.md with the installed package, at the addresses and ports of that page.
 * Only its absolute paths move into a temporary folder, and `scp` copies locally. Each test continues the one before.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { eventually, needsRootOnLinux } from '@kvstore/testing';
import { stopPrograms } from '../etcd/programs/programs.ts';
import { installedPackage } from '../support/installed-package.ts';
import { OFFLINE_AWS } from '../support/offline-aws.ts';
import { PrivateNetwork, type Shell } from '../support/host/private-network.ts';
import type { Program } from '../support/program.ts';
import { codeOf } from '../support/quick-start.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const TEST_MS = 300_000;
const OLD = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;
const NEW = ['kv4.example.com', 'kv5.example.com', 'kv6.example.com'] as const;
const SCP = 'scp() { to=${3#root@}; cp -r "$2" "../${to%%:*}/etc"; }';
const VALUE = 'a-value-that-no-disk-shows';

const directory = temporaryDirectory();
const backups = join(directory.path, 'backups');
const shells = new Map<string, Shell>();
const nodes = new Map<string, Program>();

beforeEach(needsRootOnLinux);
afterAll(async () => {
  await stopPrograms();
  directory.remove();
});

async function buildNetwork(): Promise<void> {
  const PATH = `${dirname((await installedPackage()).kvstore)}:${process.env['PATH']}`;
  const hosts = NEW.map((name, i) => `10.0.1.${i + 1} ${name}\n`).join('');
  const network = new PrivateNetwork(directory.path, { PATH, ...OFFLINE_AWS }, hosts);
  shells.set('laptop', await network.add('laptop', '10.0.9.9'));
  for (const host of OLD) shells.set(host, await network.add(host));
  for (const [i, host] of NEW.entries())
    shells.set(host, await network.add(host, `10.0.1.${i + 1}`));
  mkdirSync(backups);
}

function on(host: string, script: string): Program {
  const moved = script
    .replaceAll('/etc/kvstore', join(directory.path, host, 'etc'))
    .replaceAll('/var/lib/kvstore', join(directory.path, host, 'data'))
    .replaceAll('/mnt/backups', backups);
  return shells.get(host)!(`${SCP}\n${moved}`);
}

/** A comment line of the block begins each step. */
function stepsOf(heading: string): readonly string[] {
  return codeOf('docs/operate/setup.md', heading, 'sh')
    .split(/^# .*\n/m)
    .slice(1);
}

const [CONFIGURE = '', START = '', INIT = ''] = stepsOf('Three machines');
const [RECONFIGURE = '', RESTORE = ''] = stepsOf('Restore on other machines');

function start(hosts: readonly string[]): void {
  for (const host of hosts) nodes.set(host, on(host, START.replace('kvstore start', 'exec $&')));
}

async function lose(hosts: readonly string[]): Promise<void> {
  await Promise.all(hosts.map((host) => nodes.get(host)!.stop('SIGKILL')));
  for (const host of hosts) rmSync(join(directory.path, host, 'data'), { recursive: true });
}

function asAdmin(script: string): Promise<string> {
  return on('laptop', `. machines/admin.env\n${script}`).result();
}

async function untilPrints(script: string, pattern: RegExp): Promise<void> {
  let seen = '';
  const logs = () => [...nodes].map(([host, { output }]) => `${host}:\n${output.slice(-2_500)}`);
  await eventually(
    () => [`${script} prints ${pattern}`, seen, ...logs()].join('\n'),
    async () => pattern.test((seen = await asAdmin(`sleep 2; ${script}`).catch(String))),
    120_000,
  );
}

const THREE_VOTERS = /3 of 3 members(.*voter){3}/s;

test(
  'configure, start and init make a cluster with TLS, an administrator, encryption and backups',
  async () => {
    await buildNetwork();
    await on('laptop', CONFIGURE).result();
    start(OLD);
    expect(await on('laptop', INIT).result()).toMatch(/(voter.*){3}/s);
    expect(await asAdmin('kvstore whoami')).toContain('admin');
    const anonymous = 'curl -s --cacert "$KVSTORE_CA_FILE" https://10.0.0.2:8080/api/v1/keys';
    expect(await asAdmin(anonymous)).toContain('UNAUTHENTICATED');
    await asAdmin(`kvstore put greeting ${VALUE}`);
    await untilPrints('kvstore encryption status -o json', /"complete": ?true/);
    await untilPrints(
      'kvstore backup now && kvstore backup verify && echo verified',
      /^verified$/m,
    );
    const secrets = `-e ${VALUE} -f machines/secrets/admin-password -e "$(sed -n 3p machines/secrets/tls/ca.key)"`;
    expect(await asAdmin(`grep -rlF ${secrets} ../10.* /mnt/backups || [ $? = 1 ]`)).toBe('');
  },
  TEST_MS,
);

test(
  'the same start command replaces a member that has lost its disk',
  async () => {
    await lose([OLD[1]]);
    start([OLD[1]]);
    await untilPrints('kvstore status', /3 of 3 members.*node-4[^\n]*voter/s);
  },
  TEST_MS,
);

test(
  'the folders and a backup restore the lost cluster on other machines',
  async () => {
    await lose(OLD);
    await on('laptop', RECONFIGURE).result();
    await on(NEW[0], RESTORE).result();
    start(NEW);
    await untilPrints('kvstore status', THREE_VOTERS);
    for (const host of NEW) {
      const get = `kvstore get greeting --endpoints https://${host}:8080`;
      expect(await asAdmin(get)).toContain(VALUE);
    }
    await untilPrints('kvstore encryption status -o json', /"complete": ?true/);
    await untilPrints(
      'kvstore backup now && kvstore backup verify && echo verified',
      /^verified$/m,
    );
  },
  TEST_MS,
);

test(
  'the backup key alone restores the keys, and the new token sets a new password',
  async () => {
    const { cluster_id: id } = JSON.parse(await asAdmin('kvstore status -o json')) as {
      cluster_id: string;
    };
    await lose(NEW);
    const [host] = OLD;
    await asAdmin(`rm -r machines; mkdir -p machines/secrets; mv ../${host}/etc/backup-key machines/secrets; rm -r ../${host}/etc
    kvstore configure --secure --backup-folder /mnt/backups ${host}; scp -r machines/${host} ${host}:`);
    await on(host, `${RESTORE.trim()} --from ${id}`).result();
    start([host]);
    await asAdmin(`cd machines/secrets
    kvstore user set admin --role admin --new-password-file admin-password --token-file auth-token --timeout 1m`);
    expect(await asAdmin('kvstore get greeting')).toContain(VALUE);
  },
  TEST_MS,
);
