import { KvLogger, readableLine, type LogLevel } from './logger.ts';

function captured(level: LogLevel, act: (logger: KvLogger) => void): Record<string, unknown>[] {
  const lines: string[] = [];
  act(new KvLogger(level, { write: (line) => lines.push(line) }));
  return lines.map((line) => JSON.parse(line) as Record<string, unknown>);
}

test('an event is one JSON line with level, time, message and fields', () => {
  const [line] = captured('info', (logger) =>
    logger.event('warn', 'disk slow', { duration_ms: 12 }),
  );
  expect(line).toEqual({
    level: 'warn',
    time: expect.stringMatching(/Z$/) as string,
    msg: 'disk slow',
    duration_ms: 12,
  });
});

test('lines below the level are not written', () => {
  expect(captured('warn', (logger) => logger.event('info', 'hello'))).toEqual([]);
});

describe('a quiet logger', () => {
  beforeEach(() => jest.useFakeTimers());
  afterEach(() => jest.useRealTimers());

  test.each([
    ['its time is over', () => jest.advanceTimersByTime(1), ['after']],
    ['a warning', (logger: KvLogger) => logger.event('warn', 'slow'), ['slow', 'after']],
    ['an error of Nest', (logger: KvLogger) => logger.error('failed'), ['failed', 'after']],
  ])('drops info lines until %s', (_, end, expected) => {
    const lines = captured('info', (logger) => {
      logger.quietFor(1_000);
      jest.advanceTimersByTime(999);
      logger.debug('detail');
      logger.event('info', 'before');
      logger.log('before');
      end(logger);
      logger.event('info', 'after');
    });
    expect(lines.map((line) => line['msg'])).toEqual(expected);
  });
});

test('start-up lines of the framework are debug, ours are info', () => {
  const act = (logger: KvLogger): void => {
    logger.log('Mapped {/livez, GET} route', 'RouterExplorer');
    logger.log('serving', 'Gateway');
  };
  expect(captured('info', act).map((line) => line['msg'])).toEqual(['serving']);
  expect(captured('debug', act).map((line) => line['level'])).toEqual(['debug', 'info']);
});

test('an error keeps its stack, its context and its message', () => {
  const [line] = captured('info', (logger) =>
    logger.error('failed', 'Error: failed\n  at x', 'Http'),
  );
  expect(line).toMatchObject({
    level: 'error',
    msg: 'failed',
    stack: 'Error: failed\n  at x',
    context: 'Http',
  });
  const [thrown] = captured('info', (logger) => logger.error(new Error('boom')));
  expect(thrown).toMatchObject({ msg: 'boom', err: { message: 'boom' } });
});

test('a terminal gets short readable lines', () => {
  const json = '{"level":"info","time":"2026-01-02T12:30:01.250Z","msg":"serving","port":8080}';
  expect(readableLine(json)).toBe('12:30:01.250 info  serving port=8080\n');
});

test('a field that is not in the table of fields does not compile, nor does one that a spread brings', () => {
  const event = { kind: 'x', node: 'node-1' };
  captured('fatal', (logger) => {
    // @ts-expect-error not in the table
    logger.event('info', 'x', { member: 'node-1' });
    // @ts-expect-error not in the table
    logger.event('info', 'x', { ...event });
    logger.event('info', 'x', { node: event.node });
  });
});
