/** Options for client connections. */
import { integer, durationUpToOneDay, optionalRow, optionType, row } from '@kvstore/options';

const THREADS_MAX = 16;

const threadCount = optionType<number | 'auto'>(
  'integer|auto',
  `auto, or an integer from 1 to ${THREADS_MAX}`,
  (value) => {
    if (value === 'auto') return value;
    const count = integer('integer', 1, THREADS_MAX).read(value);
    return typeof count === 'number' ? count : undefined;
  },
);

export const connectionOptions = {
  gatewayThreads: row(
    'gateway_threads',
    threadCount,
    '1',
    'Threads that serve the connections of a node: 1 to 16. `auto`: the number of cores minus one, but at most one for every 512 MB of its memory, and at most 8. For `kvstore start` and `kvstore node`.',
  ),
  maxConnections: {
    ...optionalRow(
      'max_connections',
      integer('integer', 1, 1_000_000),
      'Maximum number of connections on each of a gateway’s REST and gRPC ports, up to 1,000,000. Further connections are closed. Unset: 20,000 for REST, 10,000 for gRPC.',
    ),
    section: 'connection_pool',
  },
  maxIdleTime: {
    ...optionalRow(
      'max_idle_time',
      durationUpToOneDay,
      'Time without a request after which a gateway closes a connection, from 1s to 1d. Unset: 75s for REST, 30m for gRPC.',
    ),
    section: 'connection_pool',
  },
  keepAliveTime: {
    ...row(
      'keep_alive_time',
      durationUpToOneDay,
      '1m',
      'Time without any data from a gRPC client after which the gateway sends it a ping, from 1s to 1d.',
    ),
    section: 'connection_pool',
  },
  keepAliveTimeout: {
    ...row(
      'keep_alive_timeout',
      durationUpToOneDay,
      '20s',
      'Time that a gRPC client has to answer a keep-alive ping before its connection is closed, from 1s to 1d.',
    ),
    section: 'connection_pool',
  },
} as const;
