import 'reflect-metadata';
import type { NodeStatus } from '@kvstore/cluster-client';
import { gatewayForAllTests, problemOf } from '../../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

test('the status is JSON with a request id, for any client that accepts it', async () => {
  for (const accept of ['*/*', 'application/json', 'text/html, application/*;q=0.5']) {
    const answer = await gateway.request('/api/v1/admin/status', { headers: { accept } });
    expect(answer.status).toBe(200);
    expect(answer.headers['content-type']).toBe('application/json');
    expect(answer.headers['x-request-id']).toBeDefined();
    expect(answer.json()).toMatchObject({
      cluster_id: null,
      groups: [{ group: 'g0' }],
      features_off: ['nats'],
    });
  }
});

async function memberWaitMsOf(timeout: string): Promise<number | undefined> {
  const asked = jest.spyOn(gateway.client.admin, 'status');
  await gateway.request(`/api/v1/admin/status?timeout=${timeout}`);
  const [waitMs] = asked.mock.calls[0] ?? [];
  asked.mockRestore();
  return waitMs;
}

test('the timeout of a status request reaches the cluster', async () => {
  expect(await memberWaitMsOf('2s')).toBe(2_000);
  expect(problemOf(await gateway.request('/api/v1/admin/status?timeout=2h')).code).toBe(
    'INVALID_ARGUMENT',
  );
});

test.each([
  ['9s', 5_000],
  ['60s', 30_000],
])('a frozen member cannot use up a timeout of %s', async (timeout, waitMs) => {
  expect(await memberWaitMsOf(timeout)).toBe(waitMs);
});

test('readiness depends on the cluster, and liveness does not', async () => {
  expect((await gateway.request('/readyz')).json()).toEqual({ status: 'ok' });
  gateway.client.notReadyReason = 'no leader elected yet';
  expect(problemOf(await gateway.request('/readyz'))).toMatchObject({
    status: 503,
    code: 'UNAVAILABLE',
    detail: 'cluster: no leader elected yet',
  });
  expect((await gateway.request('/livez')).status).toBe(200);
  gateway.client.notReadyReason = undefined;
});

test('an unfinished upgrade is noted in the readiness report, but does not fail it', async () => {
  gateway.client.upgradePending = ['storage node-3', 'gateway gateway-2'];
  const answer = await gateway.request('/readyz?verbose');
  gateway.client.upgradePending = [];
  expect(answer.status).toBe(200);
  expect(answer.json()).toMatchObject({
    checks: { cluster: 'ok', upgrade: 'not finished: storage node-3, gateway gateway-2' },
  });
});

test('member faults are noted in the readiness report', async () => {
  const storage = { healthy: false } as NonNullable<NodeStatus['storage']>;
  const answering = { role: 'follower', progress: [] } as unknown as NodeStatus['consensus'];
  gateway.client.nodes = [
    { node: 'node-1', consensus: answering, storage: { ...storage, healthy: true } },
    { node: 'node-2', consensus: answering, storage },
    { node: 'node-3', consensus: undefined, storage: undefined },
  ];
  const answer = await gateway.request('/readyz?verbose');
  expect(answer.status).toBe(200);
  expect(answer.json()).toMatchObject({
    checks: {
      members: 'node-2: storage does not serve or has a full disk; node-3: does not answer',
    },
  });
});
