import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { ANY_PORTS as bases, freeBase } from './free-ports.test-support.ts';
import {
  allPorts,
  portsForAddedGateway,
  metricsPortsForAddedProcesses,
  planPorts,
} from './port-plan.ts';

test('processes get consecutive ports from the base port, gateways first', async () => {
  const base = await freeBase();
  const plan = await planPorts({ ...bases, metricsPort: base });
  expect(plan.gateways.map(({ metrics }) => metrics)).toEqual([base, base + 1]);
  expect(plan.consensus.map(({ metrics }) => metrics)).toEqual([base + 2, base + 3, base + 4]);
  expect(plan.storage.map(({ metrics }) => metrics)).toEqual([base + 5, base + 6, base + 7]);
});

test('with an etcd port, each gateway has its own, also one that is added', async () => {
  const etcdPort = await freeBase();
  const plan = await planPorts({ ...bases, etcdPort });
  const all = [...plan.gateways, await portsForAddedGateway(3, plan, { ...bases, etcdPort })];
  expect(all.map(({ etcd }) => etcd)).toEqual([etcdPort, etcdPort + 1, etcdPort + 2]);
});

test('processes that are added later get the next unassigned ports', async () => {
  const base = await freeBase();
  const metricsPort = base;
  const plan = await planPorts({ ...bases, metricsPort, httpPort: base + 9 });
  const later = await metricsPortsForAddedProcesses(2, plan, { ...bases, metricsPort });
  expect(Math.min(...later)).toBeGreaterThan(base + 7);
  expect(Math.max(...later)).toBeLessThan(base + 110);
  expect(new Set([...allPorts(plan), ...later]).size).toBe(20);
});

test('a base of 0 gives every process its own free port', async () => {
  const ports = allPorts(await planPorts(bases));
  expect(ports).toHaveLength(18);
  expect(new Set(ports).size).toBe(18);
  expect(Math.min(...ports)).toBeGreaterThanOrEqual(10_000);
});

test('a free port never collides with a port assigned from another base', async () => {
  const base = await freeBase();
  const offered = [base, base + 1, base + 2000, base + 2002];
  const plan = await planPorts(
    { ...bases, natsPort: base },
    (low, high) => offered.shift() ?? randomInt(low, high),
  );
  expect(offered).toEqual([]);
  expect(new Set(allPorts(plan)).size).toBe(18);
});

test('a free port never collides with another plan, even if nothing listens there yet', async () => {
  const others = allPorts(await planPorts(bases));
  const offered = [...others];
  const plan = await planPorts(bases, (low, high) => offered.shift() ?? randomInt(low, high));
  expect(offered).toEqual([]);
  expect(allPorts(plan).filter((port) => others.includes(port))).toEqual([]);
});

test('a free port is above 10080, which browsers and fetch refuse', async () => {
  const lowest: number[] = [];
  await planPorts(bases, (low, high) => {
    lowest.push(low);
    return randomInt(low, high);
  });
  expect(lowest).not.toEqual([]);
  expect(Math.min(...lowest)).toBeGreaterThan(10_080);
});

test('routes exist only between nats-servers, 2000 above their ports', async () => {
  expect((await planPorts({ ...bases, nats: 1 })).nats[0]!.route).toBeUndefined();
  const base = await freeBase();
  const { nats } = await planPorts({ ...bases, natsPort: base });
  expect(nats.map(({ client, route }) => [client, route])).toEqual([
    [base, base + 2000],
    [base + 1, base + 2001],
    [base + 2, base + 2002],
  ]);
});

test('two processes on one port are refused, and the error names their flags', async () => {
  const base = await freeBase();
  await expect(planPorts({ ...bases, httpPort: base, grpcPort: base + 1 })).rejects.toThrow(
    `port ${base + 1} would be used both by gateway-2 (--http-port) and by gateway-1 (--grpc-port)`,
  );
});

test('a port above 65535 is refused', async () => {
  await expect(planPorts({ ...bases, natsPort: 65_000 })).rejects.toThrow(
    'nats-1 would get port 67000: choose a lower --nats-port',
  );
});

test('a port in use, and an address that the machine does not have, are refused', async () => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  await expect(planPorts({ ...bases, natsPort: port })).rejects.toThrow(
    `port ${port} of nats-1 is in use`,
  );
  other.close();
  await expect(planPorts({ ...bases, host: '192.0.2.1' })).rejects.toThrow(
    /gateway-1 cannot listen on 192\.0\.2\.1:\d+ \(EADDRNOTAVAIL\)/,
  );
});
