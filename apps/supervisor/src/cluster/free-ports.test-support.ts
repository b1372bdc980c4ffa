import { planPorts } from './port-plan.ts';

/** Port options for three nodes and two gateways, on any free ports. */
export const ANY_PORTS = {
  nodes: 3,
  gateways: [1, 2],
  nats: 3,
  host: '127.0.0.1',
  httpPort: 0,
  grpcPort: 0,
  metricsPort: 0,
  natsPort: 0,
};

/**
 * Finds the first of a run of free ports, with free route ports above them. An OS-assigned port is
 * not used as the base, because the next port may be in use.
 */
export async function freeBase(): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const base = Math.min(...(await planPorts(ANY_PORTS)).gateways.map(({ http }) => http));
    const plans = [{ metricsPort: base }, { natsPort: base }];
    const tried = await Promise.allSettled(
      plans.map((plan) => planPorts({ ...ANY_PORTS, ...plan })),
    );
    if (tried.every(({ status }) => status === 'fulfilled')) return base;
  }
  throw new Error('no run of free ports in 100 tries');
}
