/** The options of logs, metrics and traces. */
import {
  duration,
  integer,
  oneOf,
  optionalRow,
  port,
  receiverUrl,
  row,
  share,
  within,
} from '@kvstore/options';
import { capacityPlan } from '../capacity-plan.ts';

export const monitoringOptions = {
  metricsPort: row('metrics_port', port, '2112', 'Port of /metrics; 0 takes a free one.'),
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
    'Which requests a gateway logs, a line for each. A line never has a value.',
  ),
  requestLogSlow: row(
    'request_log_slow',
    duration,
    '100ms',
    'The duration from which the request log counts a request as slow.',
  ),
  tracingEndpoint: {
    ...optionalRow(
      'tracing_endpoint',
      receiverUrl,
      'Receiver of traces (OTLP), such as http://127.0.0.1:4318; unset: `OTEL_EXPORTER_OTLP_ENDPOINT`, or nothing is traced. Only gateways need it.',
    ),
    ...within('tracing', 'endpoint'),
  },
  tracingProtocol: {
    ...row(
      'tracing_protocol',
      oneOf(['http/protobuf', 'http/json', 'grpc']),
      'http/protobuf',
      'What that receiver speaks.',
    ),
    ...within('tracing', 'protocol'),
  },
  tracingSampleRate: {
    ...row(
      'tracing_sample_rate',
      share,
      '0.01',
      'Fraction of the requests without a `traceparent` that is traced. With one, the caller decides.',
    ),
    ...within('tracing', 'sample_rate'),
  },
  tracingParentBased: {
    ...row(
      'tracing_parent_based',
      oneOf(['true', 'false']),
      'true',
      'With false, the sample rate also applies to requests with a `traceparent`, whatever the caller decided.',
    ),
    ...within('tracing', 'parent_based'),
  },
  capacityRequests: {
    ...row(
      'capacity_requests',
      integer('integer', 1, 100_000_000),
      '10000',
      'Reads and writes that a node can serve in a second: what the thresholds of the request rate are parts of. It limits nothing.',
    ),
    ...within('capacity_planning', 'requests_per_second'),
  },
  capacityMetrics: {
    ...row(
      'capacity_metrics',
      capacityPlan,
      '[]',
      'Thresholds, horizon and assumed growth of `storage_growth` and `request_rate_growth`, as a list.',
    ),
    ...within('capacity_planning', 'metrics'),
  },
} as const;
