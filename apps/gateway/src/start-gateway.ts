/**
 * Starts a gateway process: the bus, the cluster client and the public ports. A gateway is
 * stateless, so it can start anywhere, provided that no other gateway uses its name. Parts are
 * stopped in reverse order.
 */
import { ANNOUNCEMENT_LISTEN_MS } from '@kvstore/contract';
import type { FeatureConfig } from '@kvstore/features/options';
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import { startModules } from '@kvstore/nest-kit';
import {
  initialNodes,
  joinCluster,
  type NatsLanes,
  restartForNewStore,
  type ServiceStart,
  stopOn,
  systemRandom,
} from '@kvstore/process';
import { GatewayModule } from './gateway.module.ts';
import { GatewayService } from './gateway-service.ts';

const GROUP = 'g0';
const ROLE = 'gateway';

export async function startGateway(start: ServiceStart<FeatureConfig>): Promise<void> {
  const { config, log, shutdown } = start;
  const name = config.gatewayName;
  const nodes = initialNodes(config);
  const connection = await joinCluster(start, { group: GROUP, role: ROLE, name });
  const { secret, lanes, metrics, subjects } = connection;
  const module = await GatewayModule.register(start, {
    cluster: {
      gateway: name,
      cluster: config.cluster,
      group: GROUP,
      secret,
      nodes,
      lanes,
      // The time serves as the incarnation, because a stateless gateway cannot count its starts.
      incarnation: Date.now(),
      home: homeIndexOf(name),
      listenMs: ANNOUNCEMENT_LISTEN_MS,
      clock: systemClock,
      timers: systemTimers,
      random: systemRandom(),
      onNewCluster: () => restartForNewStore(shutdown),
      onFatal: stopOn(log),
    },
    identity: { nats: () => natsStatus(lanes) },
    metrics,
  });
  const app = await startModules([module], log, { bus: lanes.control, subjects });
  const gateway = app.get(GatewayService);
  gateway.stopAtShutdown();
  const { httpPort } = await gateway.server.listen();
  await gateway.openMetricsPort();
  await gateway.claimName(lanes.control);
  await gateway.startClients();
  log.event('info', 'gateway serves', { gateway: name, http_port: httpPort });
}

/**
 * Returns the number that selects the gateway's home (preferred) storage, so that gateways spread
 * over the storages. The number is the name's numeric suffix minus 1, so `gateway-1` gets the first
 * storage. A name without such a suffix uses the sum of its bytes.
 */
function homeIndexOf(gateway: string): number {
  const number = /(\d{1,9})$/.exec(gateway)?.[1];
  if (number !== undefined) return Math.max(0, Number(number) - 1);
  return Buffer.from(gateway).reduce((sum, byte) => sum + byte, 0);
}

function natsStatus({ data }: NatsLanes) {
  return {
    version: data.server.version,
    jetstream: data.server.jetstream,
    connected: data.status === 'connected',
    features_off: data.server.featuresOff,
  };
}
