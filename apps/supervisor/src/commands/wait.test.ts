/** Tests the `wait` command against a scripted gateway. */
import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ClusterState, ProcessEntry } from '../files/cluster-file.ts';
import { requireStatusAccess, waitUntilReady, type WaitOutcome } from './wait.ts';

const healthy = {
  node: 'node-1',
  raft_state: 'leader',
  healthy: true,
  storage: { applied_index: 7, healthy: true },
};

const SILENT = 'does not answer. Start it, or check its network and its log.';

let server: Server;
let state: ClusterState;
let member: object;
let commitIndex: number | null;
let body: (() => string) | undefined;

beforeEach(async () => {
  member = healthy;
  commitIndex = 7;
  body = undefined;
  server = createServer((request, response) => {
    const groups = [{ commit_index: commitIndex, members: [member] }];
    if (request.url === '/readyz') response.writeHead(503).end('{"detail":"no"}');
    else response.end(body?.() ?? JSON.stringify({ cluster_id: 'a', groups }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const running = { pid: 1, state: 'running', exit: null, metrics: null, log: '' } as const;
  const of = (app: ProcessEntry['app'], node: string | null): ProcessEntry => ({
    ...running,
    name: `${app}-1`,
    app,
    node,
  });
  state = {
    supervisor_pid: 1,
    processes: [
      of('consensus', 'node-1'),
      of('storage', 'node-1'),
      of('gateway', null),
      of('nats', null),
      of('backup', null),
    ],
    gateways: [{ name: 'gateway-1', http: `http://${address}`, grpc: '' }],
    nats: [{ name: 'nats-1', url: `nats://${address}`, pid: 1, log: '' }],
  };
});
afterEach(() => server.close());

function refuse(response: ServerResponse): void {
  response.writeHead(401, { 'content-type': 'application/problem+json' });
  response.end(JSON.stringify({ status: 401, code: 'UNAUTHENTICATED' }));
}

const wait = (names: readonly string[], timeoutMs = 0): Promise<WaitOutcome> =>
  waitUntilReady({ names, timeoutMs }, () => Promise.resolve(state));

test('a node is ready when both of its processes are', async () => {
  expect(await wait(['node-1', 'nats-1', 'backup-1'])).toEqual({ kind: 'ready' });
  for (const [part, missing] of [
    [{ raft_state: null }, [`consensus-1: consensus ${SILENT}`]],
    [{ storage: null }, [`storage-1: storage ${SILENT}`]],
    [{ storage: { applied_index: 4, healthy: true } }, ['storage-1: has applied entry 4 of 7']],
    [
      { node: 'node-2' },
      [
        'consensus-1: node-1 has not been added yet, or was removed',
        'storage-1: node-1 has not been added yet, or was removed',
      ],
    ],
  ] as const) {
    member = { ...healthy, ...part };
    expect(await wait(['node-1'])).toEqual({ kind: 'late', missing });
  }
  expect(await wait(['consensus-1'])).toMatchObject({ kind: 'late' });
  expect(await wait([])).toEqual({ kind: 'late', missing: ['gateway-1: no'] });
});

test('the faults of a member come from the list of problems, if the gateway sends one', async () => {
  const problems = [{ member: 'node-1', services: ['storage'], text: 'is odd', remedy: 'Look.' }];
  const groups = [{ commit_index: 7, members: [healthy] }];
  body = () => JSON.stringify({ cluster_id: 'a', groups, problems });
  expect(await wait(['node-1'])).toEqual({ kind: 'late', missing: ['storage-1: is odd. Look.'] });
});

test('a storage need not catch up with writes made during the wait', async () => {
  let applied = 0;
  body = () => {
    applied += 5;
    const storage = { applied_index: applied, healthy: true };
    const groups = [{ commit_index: 10 + 100 * applied, members: [{ ...healthy, storage }] }];
    if (applied === 5) groups[0]!.commit_index = 10;
    return JSON.stringify({ cluster_id: 'a', groups });
  };
  expect(await wait(['storage-1'], 10_000)).toEqual({ kind: 'ready' });
});

test('a node is not reported ready unless a gateway confirms it', async () => {
  const missing = ['storage-1: no gateway answers'];
  for (const text of ['nonsense', '{}']) {
    body = () => text;
    expect(await wait(['storage-1'])).toEqual({ kind: 'late', missing });
  }
  body = undefined;
  commitIndex = null;
  expect(await wait(['storage-1'])).toEqual({
    kind: 'late',
    missing: ['storage-1: there is no leader'],
  });
});

test('a program that has taken the ports is not asked, and is named as the cause', async () => {
  let requests = 0;
  server.on('request', () => (requests += 1));
  state = {
    ...state,
    gateways: [{ ...state.gateways[0]!, port_holder: 'other' }],
    nats: [{ ...state.nats[0]!, port_holder: 'other' }],
  };
  const missing = [
    expect.stringMatching(/^gateway-1: another program listens at http:.*: stop it.*--http-port$/),
    expect.stringMatching(/^storage-1: another program listens at http:.*--http-port$/),
    expect.stringMatching(/^nats-1: another program listens at nats:.*--nats-port$/),
  ];
  expect(await wait(['gateway-1', 'storage-1', 'nats-1'])).toEqual({ kind: 'late', missing });
  state = {
    ...state,
    processes: [{ ...state.processes[0]!, app: 'node', name: 'node-1', state: 'exited' }],
    gateways: [{ ...state.gateways[0]!, node: 'node-1' }],
  };
  expect(await wait([])).toEqual({
    kind: 'late',
    missing: [expect.stringMatching(/^node-1: another program listens/)],
  });
  expect(requests).toBe(0);
});

test('a gateway that requires credentials is not reported as absent', async () => {
  server.removeAllListeners('request');
  server.on('request', (_request, response) => refuse(response));
  const missing = [expect.stringMatching(/HTTP 401.*KVSTORE_CERT_FILE/)];
  expect(await wait(['storage-1'])).toEqual({ kind: 'late', missing });
});

test('without credentials, a cluster of nodes can be waited for, and an upgrade is refused at once', async () => {
  await requireStatusAccess(state);
  server.removeAllListeners('request');
  server.on('request', ({ url }, response) =>
    url === '/readyz' ? response.end() : refuse(response),
  );
  state = {
    ...state,
    processes: [{ ...state.processes[0]!, app: 'node', name: 'node-1' }],
    gateways: [{ ...state.gateways[0]!, node: 'node-1' }],
  };
  expect(await wait([])).toEqual({ kind: 'ready' });
  expect(await wait(['node-1'])).toMatchObject({ kind: 'late' });
  await expect(requireStatusAccess(state)).rejects.toThrow(/HTTP 401.*KVSTORE_USER/);
});
