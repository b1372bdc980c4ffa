/**
 * The two NATS lanes of a process: one connection for bulk data, one for votes, heartbeats and
 * commit announcements. Their events are logged, and refusals are counted.
 *
 * A connection is checked for liveness more often while it is active. The control lane sends
 * heartbeats even in an idle cluster (`hasBeats`), so its own traffic says nothing about activity.
 * The data lane therefore passes its activity on to the control lane, which is its `companion`.
 */
import { Subjects, type SenderRole, type Lanes } from '@kvstore/contract';
import {
  BusConnectError,
  type BusConnectErrorCode,
  NatsBus,
  type ReadTls,
  type TlsFaultCode,
} from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { type Shutdown, StartError, type StartErrorCode } from '@kvstore/lifecycle';
import { BUS_CONNECTED_HELP } from '../monitoring/process-metrics.ts';
import { openNatsTls, tlsRemedies } from './nats-tls.ts';
import { logPlainTraffic, plainNatsTraffic } from './plain-traffic.ts';
import { logBusEvent } from './bus-logging.ts';

export interface NatsLanes extends Lanes {
  readonly data: NatsBus;
  readonly control: NatsBus;
  /** This process's certificate and trusted CAs; undefined without TLS. */
  readonly tls: ReadTls | undefined;
}

export interface LaneOptions {
  readonly config: Config;
  readonly group: string;
  readonly role: SenderRole;
  readonly name: string;
  readonly log: KvLogger;
  readonly shutdown: Shutdown;
  /** Whether this process receives its own messages. Default true. */
  readonly hearsItself?: boolean;
  /**
   * The role and name under which this process receives replies; by default its own. The choice
   * matters because only processes with the NATS permission to publish to that inbox can reply.
   */
  readonly inbox?: { readonly role: SenderRole; readonly name: string };
  /** Called when a connection is lost or restored. */
  readonly onStatus?: () => void;
}

/** Connects both lanes; throws `StartError`. Closing is registered with `shutdown`. */
export async function connectLanes(options: LaneOptions): Promise<NatsLanes> {
  const tls = await openNatsTls(options.config, options);
  try {
    const [data, control] = await Promise.all([
      connectLane(options, 'data', tls),
      connectLane(options, 'control', tls),
    ]);
    // Each send on the data lane counts as activity of the control lane too.
    data.companion = control;
    options.shutdown.add('bus', async () => {
      await Promise.all([data.close(), control.close()]);
    });
    const { config, log } = options;
    if (config.isolatedNetwork !== 'true')
      logPlainTraffic(log, plainNatsTraffic(config.natsUrl, data));
    return { data, control, tls };
  } catch (error) {
    if (!(error instanceof BusConnectError)) throw error;
    const [code, remedy] = isTlsFault(error.code)
      ? (['NATS_TLS', tlsRemedies[error.code]] as const)
      : startErrors[error.code];
    throw new StartError(code, error.message, remedy, error);
  }
}

function isTlsFault(code: BusConnectErrorCode): code is TlsFaultCode {
  return code in tlsRemedies;
}

function connectLane(
  options: LaneOptions,
  lane: keyof Lanes,
  tls: ReadTls | undefined,
): Promise<NatsBus> {
  const { config, group, role, name, log, hearsItself = true, onStatus } = options;
  const inbox = options.inbox ?? { role, name };
  return NatsBus.connect({
    servers: config.natsUrl,
    user: config.natsUser,
    password: config.natsPassword,
    tls,
    name: `${role}-${name}-${lane}`,
    hasBeats: lane === 'control',
    inboxPrefix: new Subjects(config.cluster, group).inbox(inbox.role, inbox.name),
    hearsItself,
    onEvent: (event) => {
      logBusEvent(log, lane, event);
      onStatus?.();
    },
  });
}

const startErrors: Readonly<
  Record<Exclude<BusConnectErrorCode, TlsFaultCode>, readonly [StartErrorCode, string]>
> = {
  AUTHORIZATION: [
    'NATS_REFUSED',
    'Give this process the user and password configured for it on the nats-server.',
  ],
  UNREACHABLE: ['NATS_UNREACHABLE', 'Start a nats-server there, or set nats_url.'],
  SERVER_TOO_OLD: ['NATS_UNSUITABLE', 'Use nats-server 2.9.10 or later.'],
  PAYLOAD_LIMIT: ['NATS_UNSUITABLE', 'Set max_payload of the nats-server to 1 MiB or more.'],
};

export function observeLanes(metrics: MetricRegistry, lanes: NatsLanes): void {
  for (const lane of ['data', 'control'] as const) {
    const bus = lanes[lane];
    const labels = { lane };
    metrics.gauge(
      'kvstore_bus_connected',
      BUS_CONNECTED_HELP,
      () => Number(bus.status === 'connected'),
      labels,
    );
    for (const [name, help, read] of [
      ['published', 'Messages handed to NATS.', () => bus.counters.published],
      ['delivered', 'Messages received from NATS.', () => bus.counters.delivered],
      [
        'dropped',
        'Messages that the client in this process refused or dropped.',
        () => bus.counters.dropped,
      ],
      ['reconnects', 'Reconnections.', () => bus.counters.reconnects],
      [
        'permission_errors',
        'Permission errors that NATS has returned to this process.',
        () => bus.counters.permissionErrors,
      ],
    ] as const) {
      metrics.observedCounter(`kvstore_bus_${name}_total`, help, read, labels);
    }
  }
}
