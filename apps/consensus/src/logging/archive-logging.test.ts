/** The log lines must tell an operator what to change. */
import { type ArchiverEvent, StreamErrorKind } from '@kvstore/event-log';
import type { LogFields, LogLevel } from '@kvstore/lifecycle/logs';
import { logArchiveEvent } from './archive-logging.ts';

function told(event: ArchiverEvent): { level: LogLevel; message: string; fields: LogFields } {
  const lines: { level: LogLevel; message: string; fields: LogFields }[] = [];
  const log = {
    event: (level: LogLevel, message: string, fields: LogFields = {}) =>
      void lines.push({ level, message, fields }),
  };
  logArchiveEvent(log, event);
  expect(lines).toHaveLength(1);
  return lines[0]!;
}

test('if streams may not be deleted, the log names the missing permissions', () => {
  const event = { kind: 'streams-stay', error: StreamErrorKind.denied, detail: 'no' } as const;
  const { level, fields } = told(event);
  expect(level).toBe('warn');
  expect(fields.cause).toBe('no');
  for (const right of ['$JS.API.STREAM.NAMES', '$JS.API.STREAM.DELETE.*']) {
    expect(fields.remedy).toContain(right);
  }
});

test('if there is no room, the log names the option that sets the required size', () => {
  const event = { kind: 'unavailable', error: StreamErrorKind.refused, detail: 'full' } as const;
  expect(told(event).fields.remedy).toMatch(/max_file_store of twice event_log_size/);
});

test('if there is no answer, the log says that nats-server needs a restart after a full disk', () => {
  const event = { kind: 'unavailable', error: StreamErrorKind.timeout, detail: 'late' } as const;
  expect(told(event).fields.remedy).toMatch(/restart each nats-server whose disk was full/);
});

test('a transient error is logged without a remedy', () => {
  const error = StreamErrorKind.disconnected;
  const event = { kind: 'unavailable', error, detail: 'gone' } as const;
  expect(told(event).fields).not.toHaveProperty('remedy');
});
