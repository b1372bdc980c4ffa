/**
 * Master keys in a real Vault, and in moto, a server with the API of AWS KMS. Requires `vault` and
 * `moto_server` on `PATH`.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { eventually, succeeds } from '@kvstore/testing';
import { Cluster, eachLayout, killLeftoverClusters } from '../../support/cluster.ts';
import { kvstore } from '../../support/command-line.ts';
import {
  encryptionOf,
  expectMarkers,
  filesWithMarker,
  keysInUse,
  newKeyFile,
  reseal,
  writeMarkers,
} from '../../support/stored/encrypted-data.ts';
import { hasMoto, Kms } from '../../support/peers/kms.ts';
import { killLeftovers, Member } from '../../support/member.ts';
import { Writers } from '../../support/workloads/writers.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { hasVault, Vault } from '../../support/peers/vault.ts';

const TEST_MS = 300_000;
const STEP_MS = 90_000;
const OFTEN = { KVSTORE_ENCRYPTION_ROTATION: '2s', KVSTORE_MEMTABLE_SIZE: '1MB' };
const withVault = hasVault ? test : test.skip;
const withMoto = hasMoto ? test : test.skip;

let directory: ReturnType<typeof temporaryDirectory>;
let stopPeer: (() => Promise<unknown>) | undefined;

beforeEach(() => {
  directory = temporaryDirectory();
});
afterEach(async () => {
  await killLeftovers();
  await killLeftoverClusters();
  await stopPeer?.();
  stopPeer = undefined;
  directory.remove();
}, STEP_MS);

async function startVault(): Promise<Vault> {
  const vault = await Vault.start(directory.path);
  stopPeer = () => vault.stop();
  return vault;
}

/** No write is retried, so `stop` rejects if a request has failed. */
async function clusterWithWriters(env: Readonly<Record<string, string>>) {
  const dataDir = join(directory.path, 'data');
  const cluster = await Cluster.start({
    dataDir,
    layout: 'nodes',
    env: { ...OFTEN, ...env },
  });
  await cluster.untilEqual();
  const writers = new Writers(cluster.http, { count: 2, client: { retry: false } });
  const untilAvailable = (count: number): Promise<void> =>
    eventually(
      `${count} parts have the master key`,
      async () =>
        (await cluster.metric('node-1', 'kvstore_encryption_master_key_available')) === count,
      STEP_MS,
    );
  return { cluster, rest: cluster.http[0] as string, writers, untilAvailable };
}

withVault(
  'no request fails while Vault is sealed, restarted and rotated',
  async () => {
    const vault = await startVault();
    const { cluster, rest, writers, untilAvailable } = await clusterWithWriters(
      await vault.appRole({ token_ttl: '1h' }),
    );
    await writeMarkers(rest, 'before');

    await vault.post('sys/seal');
    await untilAvailable(0);
    await writeMarkers(rest, 'sealed');
    expect(cluster.log('node-1')).toMatch(
      /Vault is sealed.*the master key is unavailable|the master key is unavailable.*Vault is sealed/,
    );
    expect((await encryptionOf(rest)).warnings).toContainEqual(expect.stringContaining('sealed'));
    await vault.stop();
    await writeMarkers(rest, 'down');
    await vault.launch();
    await vault.unseal();
    await untilAvailable(2);

    await vault.post('sys/leases/revoke-prefix/auth/approle/login');
    await vault.post('transit/keys/kvstore/rotate');
    await reseal(rest);
    expect(await keysInUse(rest)).toEqual(['vault:transit/kvstore:v2']);
    await vault.post('transit/keys/kvstore/config', { min_decryption_version: 2 });
    await writers.stop();

    await cluster.kill('node-1');
    await cluster.untilReady();
    await expectMarkers(rest, 'before', 'sealed', 'down');
    expect(filesWithMarker(cluster.dataDir)).toEqual([]);
  },
  TEST_MS,
);

withVault(
  'a first start without Vault is refused, and a key file is changed to Vault',
  async () => {
    const vault = await startVault();
    const options = { dataDir: directory.path, env: vault.variables };
    await vault.stop();
    expect(await Member.startFails(options)).toEqual({
      code: 1,
      output: expect.stringMatching(/^kvstore: Vault at .*ECONNREFUSED.*\(KEY_UNAVAILABLE\).*\n$/),
    });
    expect(existsSync(join(directory.path, 'data'))).toBe(false);
    await vault.launch();
    await vault.unseal();

    const file = newKeyFile(directory.path, 'master.key');
    let node = await Member.start({ ...options, env: { KVSTORE_ENCRYPTION_KEY_FILE: file } });
    await writeMarkers(node.rest, 'file');
    await node.stop();
    node = await Member.start({ ...options, args: ['--encryption-previous', file] });
    await reseal(node.rest);
    await node.kill();
    node = await Member.start(options);
    await expectMarkers(node.rest, 'file');
    await node.stop();

    // The key of another cluster, with the same name.
    await vault.post('sys/remount', { from: 'transit', to: 'moved' });
    await eventually(
      'another key has its name',
      () => succeeds(vault.post('sys/mounts/transit', { type: 'transit' })),
      STEP_MS,
    );
    await vault.post('transit/keys/kvstore');
    expect(await Member.startFails(options)).toEqual({
      code: 1,
      output: expect.stringMatching(
        /^kvstore: .*cannot decrypt.*vault:transit\/kvstore:v1.*still need.*\n$/,
      ),
    });
  },
  TEST_MS,
);

async function recreateKey(vault: Vault): Promise<void> {
  await vault.deleteKey();
  await vault.post('transit/keys/kvstore');
}

withVault(
  'a reseal fails without the Transit key, and saves the data under a new key of the same name',
  async () => {
    const vault = await startVault();
    const options = { dataDir: directory.path, env: vault.variables };
    let node = await Member.start(options);
    await writeMarkers(node.rest, 'flushed');
    await node.stop();
    node = await Member.start(options);
    await writeMarkers(node.rest, 'logged');

    await vault.deleteKey();
    const withoutKey = await kvstore(node.rest, 'encryption', 'reseal');
    await vault.post('transit/keys/kvstore');
    await reseal(node.rest);
    await node.kill();
    node = await Member.start(options);
    await expectMarkers(node.rest, 'flushed', 'logged');
    expect(withoutKey.output).toContain('the reseal is incomplete');
    expect(withoutKey.code).not.toBe(0);
  },
  TEST_MS,
);

withVault.each(eachLayout({ inCi: 'nodes' }))(
  'data keys that Vault no longer decrypts raise the alarm until a reseal (layout %s)',
  async (layout) => {
    const vault = await startVault();
    const options = {
      dataDir: join(directory.path, 'data'),
      layout,
      env: { ...OFTEN, ...vault.variables },
    };
    const cluster = await Cluster.start(options);
    await cluster.untilEqual();
    const rest = cluster.http[0] as string;
    const { warnings: warningsAtStart } = await encryptionOf(rest);
    const resealAfterAlarm = async (): Promise<void> => {
      const isRaised = async () =>
        String((await encryptionOf(rest)).warnings).includes('only in memory');
      await eventually('the status warns', isRaised, STEP_MS);
      expect((await encryptionOf(rest)).complete).toBe(false);
      await reseal(rest);
      expect((await encryptionOf(rest)).warnings).toEqual(warningsAtStart);
    };

    await writeMarkers(rest, 'deleted');
    await recreateKey(vault);
    await resealAfterAlarm();

    await writeMarkers(rest, 'retired');
    await vault.post('transit/keys/kvstore/rotate');
    await vault.post('transit/keys/kvstore/config', { min_decryption_version: 2 });
    await resealAfterAlarm();

    await cluster.stop();
    const restarted = await Cluster.start(options);
    await restarted.untilEqual();
    await expectMarkers(restarted.http[0] as string, 'deleted', 'retired');
  },
  TEST_MS,
);

test(
  'startup fails with a one-line error if the key service never answers',
  async () => {
    const silent = createServer((socket) => socket.resume().on('error', () => undefined));
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    stopPeer = () => once(silent.close(), 'close');
    const env = {
      KVSTORE_ENCRYPTION_VAULT_ADDRESS: `http://127.0.0.1:${(silent.address() as AddressInfo).port}`,
      KVSTORE_ENCRYPTION_VAULT_KEY: 'kvstore',
      KVSTORE_ENCRYPTION_VAULT_TOKEN_FILE: newKeyFile(directory.path, 'token'),
    };
    expect(await Member.startFails({ dataDir: directory.path, env })).toEqual({
      code: 1,
      output: expect.stringMatching(/^kvstore: Vault at .*no answer within 10000 ms.*\n$/),
    });
  },
  TEST_MS,
);

withMoto(
  'no request fails while KMS hangs, and its alias moves to another key',
  async () => {
    const kms = await Kms.start();
    stopPeer = () => kms.stop();
    const first = await kms.createKey();
    const { cluster, rest, writers, untilAvailable } = await clusterWithWriters(kms.variables);
    await writeMarkers(rest, 'before');
    expect(await keysInUse(rest)).toEqual([`kms:${first}`]);
    kms.process.kill('SIGSTOP');
    await untilAvailable(0);
    await writeMarkers(rest, 'hanging');
    kms.process.kill('SIGCONT');
    await untilAvailable(2);

    // UpdateAlias is not used, because older versions of moto lack it.
    await kms.call('DeleteAlias', { AliasName: 'alias/kvstore' });
    const second = await kms.createKey();
    await reseal(rest);
    expect(await keysInUse(rest)).toEqual([`kms:${second}`]);
    await writers.stop();
    await cluster.kill('node-1');
    await cluster.untilReady();
    await expectMarkers(rest, 'before', 'hanging');
    expect(filesWithMarker(cluster.dataDir)).toEqual([]);
  },
  TEST_MS,
);
