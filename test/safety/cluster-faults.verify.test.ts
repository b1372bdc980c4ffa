/**
 * Faults of a real cluster that need full NATS permissions, or a gateway that repeats old batches:
 * a storage killed before it has flushed, the log's stream deleted, a damaged log, no quorum.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Metadata, type ServiceError } from '@grpc/grpc-js';
import type { NatsBus } from '@kvstore/bus';
import { logStreamName } from '@kvstore/contract';
import { encodeUtf8, type NodeId } from '@kvstore/std';
import { eventually, Stopwatch } from '@kvstore/testing';
import { errorDetails, GrpcTestClient } from '../../apps/gateway/test-support/grpc-client.ts';
import { Cluster } from '../support/cluster.ts';
import { directoryForAllTests } from '../support/test-directory.ts';
import { Counter } from '../support/workloads/counter.ts';
import { becomeAdmin } from '../support/bus/nats-admin.ts';
import { RawGateway } from '../support/bus/raw-gateway.ts';
import { put } from '../support/requests.ts';

let cluster: Cluster;
let admin: NatsBus;
let counter: Counter;

beforeAll(async () => {
  cluster = await Cluster.start({
    dataDir: directory.path,
    args: ['--no-restart'],
    env: { KVSTORE_MEMTABLE_SIZE: '1MB' },
  });
  admin = await becomeAdmin(cluster, directory.path);
  counter = new Counter(cluster);
  await counter.advance();
});
afterAll(() => admin.close());
const directory = directoryForAllTests();

/** A response of JetStream's API. A missing stream has no `state`. */
interface StreamAnswer {
  readonly state?: { readonly last_seq: number };
  readonly success?: boolean;
}

test('batches from before and after a flush are answered from the session table when storages were killed', async () => {
  const secret = encodeUtf8(readFileSync(join(directory.path, 'cluster-secret'), 'utf8'));
  const identity = { cluster: 'dev', group: 'g0', secret };
  const nodes = ['node-1', 'node-2', 'node-3'] as unknown as NodeId[];
  const gateway = new RawGateway({ bus: admin, identity, nodes });
  gateway.leader = cluster.member(await cluster.leader()).node as NodeId;
  const session = await gateway.register();
  const flushed = put('flushed', 'once');
  const first = await gateway.decide(session, 1, flushed);
  expect(first).toMatchObject({ kind: 'put', version: 1 });
  for (let i = 2; i < 14; i++) {
    await gateway.decide(session, i, put('bulk', 'x'.repeat(200_000)));
  }
  const durableIndex = (name: string): Promise<number> =>
    cluster.metric(name, 'kvstore_storage_durable_index');
  const storages = cluster.names('storage');
  await eventually('all have flushed', async () =>
    (await Promise.all(storages.map(durableIndex))).every((index) => index > 0),
  );
  const unflushed = put('unflushed', 'once');
  const second = await gateway.decide(session, 14, unflushed);
  const { index } = await cluster.untilEqual();
  for (const name of storages) expect(await durableIndex(name)).toBeLessThan(index);

  await cluster.kill(...storages);
  await cluster.startAgain(...storages);
  await cluster.untilEqual();
  for (const home of nodes) {
    gateway.home = home;
    expect(await gateway.decide(session, 1, flushed)).toEqual(first);
    expect(await gateway.decide(session, 14, unflushed)).toEqual(second);
  }
  await cluster.untilEqual();
  for (const key of ['flushed', 'unflushed']) {
    const response = await fetch(`${cluster.http[0]}/api/v1/keys/${key}`);
    expect(response.headers.get('kv-version')).toBe('1');
  }
});

test('the stream of the log deleted under load is rewritten in the next epoch, and nothing else notices', async () => {
  const ask = async (call: 'INFO' | 'DELETE', epoch: number): Promise<StreamAnswer> => {
    const subject = `$JS.API.STREAM.${call}.${logStreamName('dev', 'g0', epoch)}`;
    const answer = await admin.request(subject, new Uint8Array(0), 2_000);
    return JSON.parse(Buffer.from(answer).toString()) as StreamAnswer;
  };
  const lastSequence = async (epoch: number): Promise<number> =>
    (await ask('INFO', epoch)).state?.last_seq ?? 0;
  await counter.advance();
  // The epoch is not always the first, because the server may have restarted while the stream was
  // being created.
  const epochNow = async (): Promise<number> =>
    cluster.metric(await cluster.leader(), 'kvstore_event_log_epoch');
  let epoch = 0;
  // The timeout is long, because a call that was in flight when the server restarted takes 5 s to
  // fail, and the next attempt may wait as long.
  await eventually(
    'archived',
    async () => {
      epoch = await epochNow();
      return (await lastSequence(epoch)) > 0;
    },
    30_000,
  );
  const work = counter.advanceDuring(
    (async () => {
      expect(await ask('DELETE', epoch)).toMatchObject({ success: true });
      await eventually('a new stream', async () => (await lastSequence(epoch + 1)) > 1, 40_000);
    })(),
  );
  await work;
  expect(counter.value).toBeGreaterThan(20);
  await counter.advance();
  const leader = await cluster.leader();
  await eventually(
    'all archived again',
    async () => (await cluster.metric(leader, 'kvstore_event_log_lag_entries')) === 0,
    30_000,
  );
  expect(await lastSequence(epoch)).toBe(0);
  await cluster.untilEqual();
  cluster.expectAllRun();
});

test('a member whose log is damaged fetches from the others what it lost, and counts again', async () => {
  await counter.advance();
  const leader = await cluster.leader();
  const [name = '', other = ''] = cluster.names('consensus').filter((each) => each !== leader);
  await cluster.kill(name);
  const node = cluster.member(name).node as string;
  const file = readdirSync(join(directory.path, node), { recursive: true, encoding: 'utf8' })
    .filter((each) => each.endsWith('.log') && each.includes('consensus'))
    .toSorted()[0];
  const segment = join(directory.path, node, file as string);
  const bytes = readFileSync(segment);
  // Damaging the first record loses all later ones too, which is most of what this member has
  // acknowledged.
  bytes[4096 + 60] = (bytes[4096 + 60] as number) ^ 8;
  writeFileSync(segment, bytes);
  await counter.advanceDuring(cluster.startAgain(name));
  // The metric is unavailable until the process listens.
  const repairing = (): Promise<number> =>
    cluster.metric(name, 'kvstore_raft_log_under_repair').catch(() => Number.NaN);
  await counter.advanceDuring(
    eventually('it has all again', async () => (await repairing()) === 0, 20_000),
  );
  expect(readFileSync(cluster.member(name).log, 'utf8')).toContain('the log is damaged');

  // The repaired member and one other must form a quorum.
  await cluster.kill(other);
  await counter.advance();
  await cluster.startAgain(other);
  await counter.advance();
  await cluster.untilEqual();
  cluster.expectAllRun();
});

test('without a quorum writes end inside their deadlines, eventual reads answer, and it recovers by itself', async () => {
  await counter.advance(1);
  const leader = await cluster.leader();
  const names = [leader, cluster.names('consensus').find((name) => name !== leader) as string];
  const [http] = cluster.http;
  const [grpcAddress] = cluster.grpc;
  const grpc = new GrpcTestClient(Number(grpcAddress?.split(':').at(-1)));
  await cluster.kill(...names);

  const waited = new Stopwatch();
  const rest = Array.from({ length: 4 }, async (_, i) => {
    const put = await fetch(`${http}/api/v1/keys/q${i}?timeout=1500ms`, {
      method: 'PUT',
      body: 'x',
    });
    return { status: put.status, code: ((await put.json()) as { code: string }).code };
  });
  // The library's deadline is not used, because the library would fail the call itself when this
  // process is the slow one.
  const metadata = new Metadata();
  metadata.set('grpc-timeout', '3000m');
  const viaGrpc = grpc.call('Put', { key: 'q', value: Buffer.from('x') }, { metadata }).then(
    () => ({ status: 0, code: 'OK' }),
    (error: ServiceError) => ({ status: error.code, code: errorDetails(error).reason }),
  );
  const read = await fetch(`${http}/api/v1/keys/${counter.key}?consistency=eventual`);
  expect(await read.text()).toBe(String(counter.value));
  expect(waited.ms).toBeLessThan(5_000);
  for (const answer of await Promise.all(rest)) {
    expect([
      { status: 503, code: 'NO_LEADER' },
      { status: 504, code: 'COMMIT_UNKNOWN' },
      // This write was queued behind another, and never left the gateway.
      { status: 504, code: 'DEADLINE_EXCEEDED' },
    ]).toContainEqual(answer);
  }
  expect(waited.ms).toBeLessThan(5_000);
  expect([
    { status: 14, code: 'NO_LEADER' },
    { status: 2, code: 'COMMIT_UNKNOWN' },
    { status: 4, code: 'DEADLINE_EXCEEDED' },
  ]).toContainEqual(await viaGrpc);
  // The default timeout would be 5 s.
  expect(waited.ms).toBeLessThan(4_500);
  grpc.close();

  await cluster.startAgain(...names);
  await counter.advance();
  await cluster.untilReady();
  await cluster.untilEqual();
  cluster.expectAllRun();
  cluster.expectNothingForbidden();
});
