import { crash } from '@kvstore/std';
import type { EventLog } from './logs/index.ts';
import { Shutdown } from './shutdown.ts';

const silent: EventLog = { event: () => undefined };

test('steps close in the reverse order of their registration, then the process exits with the code', async () => {
  const events: string[] = [];
  const shutdown = new Shutdown({ log: silent, exit: (code) => events.push(`exit ${code}`) });
  for (const name of ['storage', 'consensus', 'http']) {
    shutdown.add(name, async () => {
      await Promise.resolve();
      events.push(name);
    });
  }
  await shutdown.run('test', 0);
  expect(events).toEqual(['http', 'consensus', 'storage', 'exit 0']);
});

test('a failing step does not keep the others from closing, and the exit code reports the failure', async () => {
  const events: string[] = [];
  const shutdown = new Shutdown({ log: silent, exit: (code) => events.push(`exit ${code}`) });
  shutdown.add('below', async () => void events.push('below'));
  shutdown.add('above', () => Promise.reject(new Error('no')));
  await shutdown.run('test', 0);
  expect(events).toEqual(['below', 'exit 1']);
});

test('a step that never ends is bounded by the grace period', async () => {
  const exited = new Promise<number>((resolve) => {
    const shutdown = new Shutdown({ log: silent, graceMs: 20, exit: resolve });
    shutdown.add('stuck', () => new Promise(() => undefined));
    shutdown.run('test', 0).catch(crash);
  });
  expect(await exited).toBe(1);
});

test('a shutdown that is requested twice runs once', async () => {
  let closed = 0;
  const shutdown = new Shutdown({ log: silent, exit: () => undefined });
  shutdown.add('x', async () => void closed++);
  await Promise.all([shutdown.run('a', 0), shutdown.run('b', 0)]);
  expect(closed).toBe(1);
});

test('a signal that npm forwards again is ignored, and a later signal exits at once', () => {
  const now = jest.spyOn(performance, 'now');
  const codes: number[] = [];
  const shutdown = new Shutdown({ log: silent, exit: (code) => codes.push(code) });
  let finish = (): void => undefined;
  shutdown.add('slow', () => new Promise((resolve) => (finish = resolve)));
  now.mockReturnValue(1_000);
  shutdown.handleSignal('SIGINT');
  now.mockReturnValue(1_002);
  shutdown.handleSignal('SIGINT');
  expect(codes).toEqual([]);
  now.mockReturnValue(1_501);
  shutdown.handleSignal('SIGINT');
  expect(codes).toEqual([1]);
  now.mockRestore();
  finish();
});

test.each([
  ['re-executes after the steps, and exits with 1 if it cannot', false, ['re-exec', 'exit 1']],
  ['becomes a shutdown when a stop signal arrives', true, ['exit 0']],
])('a restart %s', async (_, isSignalled, after) => {
  const events: string[] = [];
  const shutdown = new Shutdown({ log: silent, exit: (code) => events.push(`exit ${code}`) });
  shutdown.add('http', async () => void events.push('http'));
  const restarted = shutdown.restart('test', () => events.push('re-exec'));
  if (isSignalled) shutdown.handleSignal('SIGTERM');
  await restarted;
  expect(events).toEqual(['http', ...after]);
});
