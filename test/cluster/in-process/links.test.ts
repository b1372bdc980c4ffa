/** Raft must not notice direct links that break while the fallback bus works. */
import { LinkedBus, LinkListener } from '@kvstore/bus';
import { ConsensusOperation, type Lanes, Subjects } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import { eventually, LocalCluster, type ProxyDirection, TcpProxy } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { put } from '../../support/requests.ts';

const HOST = '127.0.0.1';
const OPERATIONS = { data: ConsensusOperation.raft, control: ConsensusOperation.vote };
/** An election timeout that outlasts the stalls of a busy machine, and ends before a link is given up after 2 s. */
const CONFIG = { electionTicks: 10 };

let cluster: LocalCluster;
const listeners: LinkListener[] = [];
const buses = new Map<NodeId, Readonly<Record<keyof Lanes, LinkedBus>>>();
/** Each member is dialled through its own proxy. */
const proxies = new Map<string, TcpProxy>();
let lost: number;

async function lanesOf(node: NodeId, behind: Lanes): Promise<Lanes> {
  const { cluster: name, group, secret } = cluster.identity;
  const subjects = new Subjects(name, group);
  const identity = {
    cluster: name,
    group,
    name: node,
    secret,
    tls: undefined,
  };
  const listener = await LinkListener.open({ identity, host: HOST, port: 0 });
  listeners.push(listener);
  proxies.set(node, await TcpProxy.start(listener.port));
  const linked = (lane: keyof Lanes): LinkedBus =>
    new LinkedBus({
      fallback: behind[lane],
      listener,
      lane,
      hasBeats: lane === 'control',
      peerOf: subjects.nodeExtractorFor(OPERATIONS[lane]),
      acceptsSubject: (subject) => subject === subjects.consensus(node, OPERATIONS[lane]),
      locate: async (peer) => {
        const port = proxies.get(peer)?.port;
        return port === undefined ? undefined : { host: HOST, port };
      },
      onEvent: ({ kind }) => {
        if (kind === 'lost') lost += 1;
      },
    });
  const lanes = { data: linked('data'), control: linked('control') };
  buses.set(node, lanes);
  return lanes;
}

beforeEach(() => {
  lost = 0;
  cluster = new LocalCluster({ members: 3, openStores: lastingStores(), lanesOf, config: CONFIG });
});
afterEach(async () => {
  await cluster.stopAll();
  for (const { data, control } of buses.values())
    await Promise.all([data.close(), control.close()]);
  await Promise.all(listeners.splice(0).map((listener) => listener.close()));
  await TcpProxy.closeAll();
  buses.clear();
  proxies.clear();
  expect(cluster.failures).toEqual([]);
});

test.each<ProxyDirection>(['to-server', 'to-client', 'both'])(
  'blocking all links at once (%s) causes no election and loses no write, before or after they are dropped',
  async (direction) => {
    await cluster.startAll();
    const client = cluster.client();
    await eventually('ready', () => client.notReadyReason === undefined);
    let written = 0;
    const write = async (): Promise<void> => {
      written += 1;
      const result = await client.write(put('a', String(written)), 30_000);
      expect(result).toMatchObject({ outcome: { kind: 'put', version: written } });
    };
    const leader = (): NodeId => cluster.leader as NodeId;
    await eventually('the leader has all its links', async () => {
      await write();
      const { data, control } = buses.get(leader())!;
      return data.links === 2 && control.links === 2;
    });
    const { term } = cluster.member(leader()).sequencer.status();
    for (const proxy of proxies.values()) proxy.blackHole(direction);
    await eventually('the links are given up', async () => {
      await write();
      return lost >= 4;
    });
    for (let i = 0; i < 10; i++) await write();
    expect(cluster.member(leader()).sequencer.status().term).toBe(term);
  },
);
