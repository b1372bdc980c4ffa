import type { LinkEvent } from '@kvstore/bus';
import type { LogFields } from '@kvstore/lifecycle/logs';
import { logLinkEvent, refusalLogger } from './link-logging.ts';

const endpoint = { host: '::1', port: 4300 };
let lines: [string, string, LogFields | undefined][];
beforeEach(() => {
  lines = [];
});
const log = {
  event: (level: string, message: string, fields?: LogFields) =>
    void lines.push([level, message, fields]),
};

test.each<[LinkEvent, string, string]>([
  [{ kind: 'opened', peer: 'node-2', endpoint }, 'info', 'node-2 at [::1]:4300 is open'],
  [
    { kind: 'lost', peer: 'node-2', why: 'silent' },
    'info',
    'node-2 was closed: Raft messages go through NATS',
  ],
  [
    { kind: 'failed', peer: 'node-2', endpoint, why: 'secret' },
    'warn',
    'no direct link to node-2 at [::1]:4300: Raft messages go through NATS',
  ],
])('%j is logged', (event, level, text) => {
  logLinkEvent(log, 'data', event);
  expect(lines).toEqual([[level, expect.stringContaining(text), expect.any(Object)]]);
  const fields = event.kind === 'opened' ? {} : { code: event.why, remedy: expect.any(String) };
  expect(lines[0]?.[2]).toMatchObject({ lane: 'data', ...fields });
});

test('refusals are logged once, and port probes never', () => {
  const tell = refusalLogger(log);
  tell({ why: 'hung-up', address: '10.0.0.9' });
  expect(lines).toEqual([]);
  for (let i = 0; i < 100; i++) tell({ why: 'secret', address: '10.0.0.9' });
  expect(lines).toMatchObject([
    ['warn', 'refused a direct link from 10.0.0.9', { code: 'secret' }],
  ]);
});
