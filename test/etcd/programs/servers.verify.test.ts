/** Servers that keep their state or configuration in etcd, on a cluster of three nodes. */
import { execFileSync } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { chmodSync, globSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { freePort, freeUdpPort } from '@kvstore/testing';
import type { Cluster } from '../../support/cluster.ts';
import type { Program } from '../../support/program.ts';
import { directoryForAllTests } from '../../support/test-directory.ts';
import { startCluster, startProgram, stopPrograms, testWith } from './programs.ts';

const [POSTGRES_BIN = ''] = globSync('/usr/lib/postgresql/*/bin');

const directory = directoryForAllTests();
let cluster: Cluster;
let etcd: Etcd3;

beforeAll(async () => {
  cluster = await startCluster(directory.path, 'nodes');
});
beforeEach(() => {
  etcd = new Etcd3({ hosts: [...cluster.etcd] });
});
afterEach(async () => {
  etcd.close();
  await stopPrograms();
});

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
const hosts = (): string => cluster.etcd.map((url) => new URL(url).host).join();
const untilStatus = (program: Program, address: string, status: number): Promise<void> =>
  program.until(
    `${address} answers ${status}`,
    async () => (await fetch(`http://${address}`)).status === status,
  );

/** Kills each node in turn, so that every client loses its connection, whichever node it uses. */
async function killEachNode(): Promise<void> {
  for (const node of cluster.names('node')) {
    await cluster.kill(node);
    await cluster.untilReady();
  }
}

testWith('coredns')('CoreDNS resolves a name (needs coredns in PATH)', async () => {
  const port = await freeUdpPort();
  const zone = `test:${port} {\nbind 127.0.0.1\netcd {\nendpoint ${cluster.etcd.join(' ')}\n}\n}\n`;
  writeFileSync(join(directory.path, 'Corefile'), zone);
  const coredns = startProgram(directory.path, ['coredns', '-conf', 'Corefile']);
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  await etcd.put('/skydns/test/www').value('{"host":"127.0.0.9"}');
  await coredns.until(
    'it resolves',
    async () => (await resolver.resolve4('www.test'))[0] === '127.0.0.9',
  );
  await expect(resolver.resolve4('other.test')).rejects.toThrow('ENOTFOUND');
});

testWith('traefik')(
  'Traefik follows its routes, also after kills (needs traefik in PATH)',
  async () => {
    const address = await freeAddress();
    const route = (path: string) =>
      etcd.put('traefik/http/routers/r/rule').value(`Path(\`${path}\`)`);
    await etcd.put('traefik/http/routers/r/service').value('ping@internal');
    await route('/x');
    const traefik = startProgram(directory.path, [
      'traefik',
      `--providers.etcd.endpoints=${hosts()}`,
      `--entrypoints.web.address=${address}`,
      '--ping.entrypoint=web',
      '--global.checkNewVersion=false',
      '--global.sendAnonymousUsage=false',
    ]);
    await untilStatus(traefik, `${address}/x`, 200);
    await killEachNode();
    await route('/y');
    await untilStatus(traefik, `${address}/y`, 200);
    expect((await fetch(`http://${address}/x`)).status).toBe(404);
  },
);

testWith('vault')(
  'a standby of Vault takes over with all secrets (needs vault in PATH)',
  async () => {
    const start = async (name: string) => {
      const [address, cluster_address] = [await freeAddress(), await freeAddress()];
      const config = {
        storage: { etcd: { address: cluster.etcd.join(), ha_enabled: 'true' } },
        listener: { tcp: { address, cluster_address, tls_disable: true } },
        api_addr: `http://${address}`,
        cluster_addr: `https://${cluster_address}`,
        disable_mlock: true,
      };
      writeFileSync(join(directory.path, name), JSON.stringify(config));
      const program = startProgram(directory.path, [
        'env',
        'CHECKPOINT_DISABLE=1',
        'vault',
        'server',
        `-config=${name}`,
      ]);
      await untilStatus(program, `${address}/v1/sys/seal-status`, 200);
      return {
        program,
        untilHealth: (status: number) => untilStatus(program, `${address}/v1/sys/health`, status),
        async call(path: string, token: string, body?: object): Promise<unknown> {
          const write = body && { method: 'POST', body: JSON.stringify(body) };
          const answer = await fetch(`http://${address}/v1/${path}`, {
            headers: { 'x-vault-token': token },
            ...write,
          });
          if (!answer.ok) throw new Error(await answer.text());
          return JSON.parse((await answer.text()) || '{}');
        },
      };
    };
    const [active, standby] = [await start('active.json'), await start('standby.json')];
    const init = await active.call('sys/init', '', { secret_shares: 1, secret_threshold: 1 });
    const { keys, root_token: token } = init as { keys: string[]; root_token: string };
    await active.call('sys/unseal', '', { key: keys[0] });
    await active.untilHealth(200);
    await standby.call('sys/unseal', '', { key: keys[0] });
    await standby.untilHealth(429);
    const data = { large: 'x'.repeat(500_000) };
    await active.call('sys/mounts/secret', token, { type: 'kv' });
    await active.call('secret/a', token, data);
    await active.program.stop('SIGKILL');
    await standby.untilHealth(200);
    expect(await standby.call('secret/a', token)).toMatchObject({ data });
    expect(await standby.call('secret?list=true', token)).toMatchObject({ data: { keys: ['a'] } });
  },
);

testWith('patroni', join(POSTGRES_BIN, 'initdb'))(
  'Patroni promotes the replica of PostgreSQL (needs patroni in PATH, and PostgreSQL)',
  async () => {
    // PostgreSQL refuses to run as root.
    const id = (flag: string) => Number(execFileSync('id', [flag, 'nobody']));
    const user = process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : {};
    const folder = join(directory.path, 'patroni');
    mkdirSync(folder);
    chmodSync(directory.path, 0o711);
    chmodSync(folder, 0o777);
    const start = async (name: string) => {
      const [api, sql] = [await freeAddress(), await freeAddress()];
      const config = {
        scope: 'test',
        name,
        etcd3: { hosts: hosts() },
        watchdog: { mode: 'off' },
        restapi: { listen: api, connect_address: api },
        bootstrap: { dcs: { loop_wait: 2 }, initdb: ['no-sync', { auth: 'trust' }] },
        postgresql: {
          listen: sql,
          connect_address: sql,
          bin_dir: POSTGRES_BIN,
          data_dir: join(folder, name),
          pgpass: join(folder, `${name}.pgpass`),
          authentication: {
            superuser: { username: 'postgres' },
            replication: { username: 'replica', password: 'test' },
          },
          parameters: { unix_socket_directories: folder },
          basebackup: { checkpoint: 'fast' },
        },
      };
      writeFileSync(join(folder, `${name}.yaml`), JSON.stringify(config));
      const program = startProgram(folder, ['patroni', `${name}.yaml`], user);
      return { program, untilIs: (role: string) => untilStatus(program, `${api}/${role}`, 200) };
    };
    const first = await start('first');
    await first.untilIs('leader');
    const second = await start('second');
    await second.untilIs('replica');
    await killEachNode();
    await first.program.stop();
    await second.untilIs('leader');
    expect(await etcd.get('/service/test/leader')).toBe('second');
  },
);
