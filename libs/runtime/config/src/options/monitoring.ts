/** The options of logs, metrics and traces. */
import {
  duration,
  integer,
  oneOf,
  optionalRow,
  port,
  receiverUrl,
  row,
  fraction,
  inSection,
} from '@kvstore/options';
import { capacityPlan } from '../capacity-plan.ts';

export const monitoringOptions = {
  metricsPort: row('metrics_port', port, '2112', 'Port of /metrics; 0 picks a free port.'),
  logLevel: row(
    'log_level',
    oneOf(['fatal', 'error', 'warn', 'info', 'debug', 'trace']),
    'info',
    'Least severe level that is logged.',
  ),
  quietStart: row(
    'quiet_start',
    oneOf(['true', 'false']),
    'false',
    'With `true`, a process logs no `info` lines in its first minute, or until its first warning. A `log_level` below `info` and the request log take precedence.',
  ),
  requestLog: row(
    'request_log',
    oneOf(['off', 'slow_and_failed', 'all']),
    'off',
    'Requests that a gateway logs, one line each. Values are never logged.',
  ),
  requestLogSlow: row(
    'request_log_slow',
    duration,
    '100ms',
    'Minimum duration at which the request log counts a request as slow.',
  ),
  tracingEndpoint: {
    ...optionalRow(
      'tracing_endpoint',
      receiverUrl,
      'Receiver of traces (OTLP), such as http://127.0.0.1:4318; unset: `OTEL_EXPORTER_OTLP_ENDPOINT`, or nothing is traced. Only gateways need it.',
    ),
    ...inSection('tracing', 'endpoint'),
  },
  tracingProtocol: {
    ...row(
      'tracing_protocol',
      oneOf(['http/protobuf', 'http/json', 'grpc']),
      'http/protobuf',
      'OTLP protocol of the receiver at `tracing.endpoint`.',
    ),
    ...inSection('tracing', 'protocol'),
  },
  tracingSampleRate: {
    ...row(
      'tracing_sample_rate',
      fraction,
      '0.01',
      'Fraction of the requests without a `traceparent` that is traced. Requests with that header follow the sampling decision of the caller.',
    ),
    ...inSection('tracing', 'sample_rate'),
  },
  tracingParentBased: {
    ...row(
      'tracing_parent_based',
      oneOf(['true', 'false']),
      'true',
      'With false, the sample rate also applies to requests with a `traceparent`, whatever the caller decided.',
    ),
    ...inSection('tracing', 'parent_based'),
  },
  capacityRequests: {
    ...row(
      'capacity_requests',
      integer('integer', 1, 100_000_000),
      '10000',
      'Assumed capacity of a node, in reads and writes per second. The request-rate thresholds are percentages of it. It is not a rate limit.',
    ),
    ...inSection('capacity_planning', 'requests_per_second'),
  },
  capacityMetrics: {
    ...row(
      'capacity_metrics',
      capacityPlan,
      '[]',
      'Capacity planning settings: the thresholds, projection horizon and assumed growth of `storage_growth` and `request_rate_growth`, as a list.',
    ),
    ...inSection('capacity_planning', 'metrics'),
  },
} as const;
