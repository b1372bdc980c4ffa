/** `etcdctl` and the `etcd3` package on a cluster of services. */
import { once } from 'node:events';
import { Etcd3 } from 'etcd3';
import type { Cluster } from '../../support/cluster.ts';
import type { Program } from '../../support/program.ts';
import { directoryForAllTests } from '../../support/test-directory.ts';
import { ETCDCTL, startCluster, startProgram, stopPrograms, testWith } from './programs.ts';

const directory = directoryForAllTests();
let cluster: Cluster;

beforeAll(async () => {
  cluster = await startCluster(directory.path, 'services');
});
afterEach(stopPrograms);

describe('etcdctl (needs it beside ETCD_BIN, or in PATH)', () => {
  const test = testWith(ETCDCTL);
  const etcdctl = (line: string, endpoints = cluster.etcd.join()): Program =>
    startProgram(directory.path, [
      ETCDCTL,
      `--endpoints=${endpoints}`,
      '--command-timeout=60s',
      ...line.split(' '),
    ]);
  const run = (line: string, input?: string) => etcdctl(line).result(input);

  test('writes, reads, watches and compacts', async () => {
    const { header } = JSON.parse(await run('put k/a 1 -w json')) as {
      header: { revision: number };
    };
    const watch = etcdctl(`watch k/ --prefix --rev=${header.revision}`);
    const [, lease] = (await run('lease grant 600')).split(' ');
    expect(await run('txn', `value("k/a") = "1"\n\nput k/b 2 --lease=${lease}\n\n\n`)).toContain(
      'SUCCESS',
    );
    expect(await run('get k/ --prefix --order=DESCEND')).toBe('k/b\n2\nk/a\n1\n');
    expect(await run(`lease timetolive ${lease} --keys`)).toContain('[k/b]');
    expect(await run(`lease keep-alive ${lease} --once`)).toContain('TTL(600)');
    await run(`lease revoke ${lease}`);
    await watch.untilPrinted('PUT\nk/a\n1\nPUT\nk/b\n2\nDELETE\nk/b\n');
    await run(`compact ${header.revision + 1}`);
    for (const verb of ['get', 'watch']) {
      await expect(run(`${verb} k/a --rev=${header.revision}`)).rejects.toThrow(
        'has been compacted',
      );
    }
  });

  test.each(['member list', 'endpoint status --cluster', 'endpoint health --cluster'])(
    '%s finds all gateways',
    async (line) => {
      const output = await etcdctl(line, cluster.etcd[0]).result();
      for (const url of cluster.etcd) expect(output).toContain(url);
    },
  );

  test.each(['lock job', 'elect job me'])(
    '%s waits for a lock of the Lock service',
    async (line) => {
      const post = async (route: string, body: string) =>
        (await fetch(`${cluster.etcd[0]}/v3/lock/${route}`, { method: 'POST', body })).text();
      const held = await post('lock', JSON.stringify({ name: btoa('job') }));
      const waiter = etcdctl(line);
      await waiter.until('it waits', async () =>
        (await run('get job/ --prefix -w json')).includes('"count":2'),
      );
      expect(waiter.output).toBe('');
      await post('unlock', held);
      await waiter.untilPrinted('job/');
    },
  );
});

test('the etcd3 package has its transactions, locks and elections', async () => {
  const etcd = new Etcd3({ hosts: [...cluster.etcd] });
  try {
    const add = () =>
      etcd
        .stm({ retries: 100 })
        .transact(async (tx) => tx.put('n').value(Number(await tx.get('n')) + 1));
    await Promise.all(Array.from({ length: 8 }, add));
    expect(await etcd.get('n')).toBe('8');
    await etcd
      .lock('l')
      .do(() => expect(etcd.lock('l').acquire()).rejects.toThrow('Failed to acquire'));
    const election = etcd.election('e');
    const first = await election.campaign('first').wait();
    const second = election.campaign('second');
    await Promise.all([once(second, 'elected'), first.resign()]);
    expect(Object.values(await etcd.getAll().prefix('election/'))).toEqual(['second']);
    await second.resign();
  } finally {
    etcd.close();
  }
});
