/** The options of the connections of clients. */
import { integer, interval, optionalRow, row } from '@kvstore/options';

export const connectionOptions = {
  maxConnections: {
    ...optionalRow(
      'max_connections',
      integer('integer', 1, 1_000_000),
      'Connections that a gateway accepts on its REST port, and as many on its gRPC port; further ones are closed. At most 1,000,000. Unset: 20,000 and 10,000.',
    ),
    section: 'connection_pool',
  },
  maxIdleTime: {
    ...optionalRow(
      'max_idle_time',
      interval,
      'Time without a request after which a gateway closes a connection, from 1s to 1d. Unset: 75s for REST, 30m for gRPC.',
    ),
    section: 'connection_pool',
  },
  keepAliveTime: {
    ...row(
      'keep_alive_time',
      interval,
      '1m',
      'Time without a byte from a gRPC client after which the gateway sends it a ping, from 1s to 1d.',
    ),
    section: 'connection_pool',
  },
  keepAliveTimeout: {
    ...row(
      'keep_alive_timeout',
      interval,
      '20s',
      'Time that the client has to answer this ping before its connection is closed, from 1s to 1d.',
    ),
    section: 'connection_pool',
  },
} as const;
