import type { BusEvent } from '@kvstore/bus';
import type { LogFields } from '@kvstore/lifecycle/logs';
import { logBusEvent } from './bus-logging.ts';

const server = '127.0.0.1:4222';

test.each<[BusEvent, string]>([
  [{ kind: 'disconnected', server }, `NATS: disconnected from ${server}`],
  [{ kind: 'reconnecting', attempts: 3, forMs: 10_000.4 }, 'NATS: reconnecting'],
  [
    {
      kind: 'reconnecting',
      attempts: 3,
      forMs: 10_000,
      fault: { code: 'CERTIFICATE_REFUSED', message: 'it refuses it' },
    },
    'NATS: reconnecting',
  ],
  [{ kind: 'unauthorized', message: 'no' }, 'NATS: unauthorized'],
  [{ kind: 'unfit', message: 'old' }, 'NATS: unfit'],
  [{ kind: 'forbidden', operation: 'publish', subject: 'a' }, 'NATS: forbidden'],
  [{ kind: 'slow', waitingBytes: 9 }, 'NATS: slow'],
])('%j is logged with a remedy', (event, line) => {
  const lines: [string, LogFields | undefined][] = [];
  const log = {
    event: (_: string, message: string, fields?: LogFields) => void lines.push([message, fields]),
  };
  logBusEvent(log, 'data', event);
  expect(lines).toEqual([
    [line, expect.objectContaining({ lane: 'data', remedy: expect.any(String) })],
  ]);
});
