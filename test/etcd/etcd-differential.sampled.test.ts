/**
 * The same random requests to etcd 3.5 (`ETCD_BIN`, or in PATH) and to our etcd port give the same responses,
 * errors and watch events. `ETCD_REQUESTS` sets their number.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { amount, type Dice, eventually, forSeeds, freePort } from '@kvstore/testing';
import { type EtcdAnswer, EtcdClient } from '../../apps/gateway/test-support/etcd-client.ts';
import { EtcdRequests } from '../support/workloads/etcd-requests.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const ETCD = process.env['ETCD_BIN'] ?? 'etcd';
const hasEtcd = String(spawnSync(ETCD, ['--version']).stdout).includes('etcd Version: 3.5.');
const REQUESTS = Number(process.env['ETCD_REQUESTS'] ?? amount(250, 5_000, 1_500));
/** Each round has its own watches. */
const ROUND = 250;
const EVERYTHING = { key: btoa('\0'), range_end: btoa('\0') };

type Pair = readonly [etcd: EtcdClient, ours: EtcdClient];

const directory = directoryForEachTest();

(hasEtcd ? test : test.skip)(
  'random requests give the responses, errors and events of etcd 3.5',
  async () => {
    const node = await Member.start({ dataDir: directory.path, args: ['--etcd-port', '0'] });
    const url = `http://127.0.0.1:${await freePort()}`;
    const args = [
      '--data-dir',
      join(directory.path, 'etcd'),
      '--unsafe-no-fsync',
      '--log-level',
      'panic',
      '--listen-client-urls',
      url,
      '--advertise-client-urls',
      url,
      '--listen-peer-urls',
      'http://127.0.0.1:0',
    ];
    const etcd = spawn(ETCD, args, { env: {}, stdio: ['ignore', 'ignore', 'inherit'] });
    const exited = once(etcd, 'exit');
    const pair = [new EtcdClient(url), new EtcdClient(node.etcd)] as const;
    try {
      const isHealthy = () =>
        fetch(`${url}/health`).then(
          ({ ok }) => ok,
          () => false,
        );
      await eventually('etcd is healthy', isHealthy);
      // etcd begins at revision 1, and we at 2. Both are empty at revision 4.
      for (const client of [pair[0], ...pair]) await client.call('Put', { key: btoa('a') });
      await same(pair, 'DeleteRange', EVERYTHING);
      await same(pair, 'Compact', { revision: 4 });
      await forSeeds(1, async (dice) => {
        for (let sent = 0; sent < REQUESTS; sent += ROUND) await round(pair, dice);
      });
    } finally {
      for (const client of pair) client.close();
      etcd.kill('SIGKILL');
      await exited;
    }
  },
  120_000 + 200 * REQUESTS,
);

async function round(pair: Pair, dice: Dice): Promise<void> {
  const requests = new EtcdRequests(dice);
  const watches = [EVERYTHING, ...dice.list(5, () => requests.span())].map((span) => ({
    ...span,
    prev_kv: dice.oneIn(2),
    filters: dice.pick([[], [], [0], [1]]),
  }));
  const watchers = await Promise.all(pair.map((client) => watch(client, watches)));
  const sameEvents = async (): Promise<void> => {
    const [expected, actual] = await Promise.all(
      watchers.map((each) => each.upTo(requests.revision)),
    );
    expect({ watches, events: actual }).toEqual({ watches, events: expected });
  };
  try {
    requests.revision = Number((await same(pair, 'Range', EVERYTHING))['header'].revision);
    for (let n = 0; n < ROUND; n++) {
      const [method, request] = requests.next();
      // Why: etcd leaves out a previous key that is compacted when the event is sent.
      if (method === 'Compact') await sameEvents();
      const { header } = await same(pair, method, request);
      requests.revision = Number(header?.revision ?? requests.revision);
    }
    await sameEvents();
  } finally {
    for (const { stream } of watchers) stream.cancel();
  }
}

async function same(pair: Pair, method: string, request: EtcdAnswer): Promise<EtcdAnswer> {
  const ask = async (client: EtcdClient) =>
    method === 'LeaseKeepAlive'
      ? (await client.keepAlive([request['ID']]))[0]
      : client.call(method, request);
  const [expected, actual] = (await Promise.all(pair.map(ask))).map(comparable);
  if (!isDeepStrictEqual(actual, expected))
    throw new Error(`${method} differs: ${JSON.stringify({ request, expected, actual })}`);
  return expected as EtcdAnswer;
}

/** Removes the fields that depend on the server or on time, and sorts what etcd leaves unordered. */
function comparable({ header, ...answer }: EtcdAnswer = {}): EtcdAnswer {
  if (header) answer['header'] = { revision: header.revision };
  if (answer['grantedTTL']) answer['TTL'] = answer['TTL'] > answer['grantedTTL'] - 600;
  (answer['keys'] as string[] | undefined)?.sort();
  answer['leases'] &&= (answer['leases'] as { ID: string }[]).map(({ ID }) => ID).sort();
  return answer;
}

/** What each watch of one stream gets, however it is grouped into responses. */
async function watch(client: EtcdClient, watches: readonly object[]) {
  const stream = client.stream('Watch').on('error', () => undefined);
  let received: Record<string, unknown[]> = {};
  let [created, progress] = [0, 0];
  stream.on('data', (response: EtcdAnswer) => {
    const { watch_id: id = '0', events, header } = response;
    if (response['created']) created += 1;
    if (id === '-1' && !response['created']) progress = Number(header.revision);
    else (received[id] ??= []).push(...(events ?? [comparable(response)]));
  });
  for (const create_request of watches) stream.write({ create_request });
  await eventually('the watches are created', () => created === watches.length);
  const upTo = async (revision: number) => {
    await eventually('all events have arrived', () => {
      stream.write({ progress_request: {} });
      return progress >= revision;
    });
    const taken = received;
    received = {};
    return taken;
  };
  return { stream, upTo };
}
