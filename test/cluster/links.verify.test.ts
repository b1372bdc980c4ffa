/** A cluster whose consensus processes have direct links: what they take over from NATS, and what happens without them. */
import { eventually } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { Counter } from '../support/workloads/counter.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const SENT = 'kvstore_raft_messages_sent_total';

const directory = directoryForEachTest();

/** Writes until the leader reaches both others directly. */
async function untilLinked(cluster: Cluster, counter: Counter): Promise<string> {
  let leader = '';
  await eventually('the leader has its links', async () => {
    await counter.advance(1);
    leader = await cluster.leader();
    return (await cluster.metric(leader, 'kvstore_links_open', 'lane="data"')) === 2;
  });
  return leader;
}

test.each(eachLayout({ inCi: 'services' }))(
  '%s: entries take the links, and a dead leader or nats-server costs no write',
  async (layout) => {
    const cluster = await Cluster.start({
      dataDir: directory.path,
      layout,
      args: ['--no-restart', '--nats', '1'],
      env: { KVSTORE_LINK_PORT: '0' },
    });
    const counter = new Counter(cluster);
    const leader = await untilLinked(cluster, counter);
    const direct = (): Promise<number> => cluster.metric(leader, SENT, 'lane="data",way="direct"');
    const before = await direct();
    await counter.advance(20);
    expect(await direct()).toBeGreaterThanOrEqual(before + 20);

    await cluster.kill(leader);
    await counter.advance();
    await cluster.startAgain(leader);
    await untilLinked(cluster, counter);

    const servers = cluster.names('nats');
    await cluster.kill(...servers);
    await cluster.startAgain(...servers);
    await cluster.untilReady();
    await counter.advance();
    await untilLinked(cluster, counter);
    await cluster.untilEqual();
    expect(await cluster.stop()).toBe(0);
  },
);

test.each(eachLayout({ inCi: 'nodes' }))(
  '%s: with --tls, links use TLS with the certificates of the processes',
  async (layout) => {
    const cluster = Cluster.launch({
      dataDir: directory.path,
      layout,
      args: ['--tls', '--nats', '1'],
      env: { KVSTORE_LINK_PORT: '0' },
    });
    await eventually('it is ready', () => cluster.output.includes('is ready after'), 90_000);
    const lines = (): readonly string[] =>
      cluster.processesOf('consensus').flatMap((name) => cluster.log(name).split('\n'));
    await eventually('a leader and its followers have links', () => {
      const opened = lines().filter((line) => /direct link to node-\d at .* is open/.test(line));
      return opened.some((line) => line.includes('data')) && opened.length >= 4;
    });
    expect(lines().filter((line) => line.includes('no direct link'))).toEqual([]);
    expect(await cluster.stop()).toBe(0);
  },
);
