import { exitWithShell } from './exit-with-shell.ts';

const started = (env: NodeJS.ProcessEnv) => {
  const killed: string[] = [];
  const self = {
    env,
    pid: 7,
    ppid: 6,
    kill: (pid: number, signal: string) => killed.push(`${signal} ${pid}`),
  };
  exitWithShell(self);
  return { self, killed };
};

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test("the process shuts down gracefully, once, when npm's shell exits", () => {
  const { self, killed } = started({ KV_SHELL: '6' });
  jest.advanceTimersByTime(10_000);
  expect(killed).toEqual([]);
  self.ppid = 1;
  jest.advanceTimersByTime(10_000);
  expect(killed).toEqual(['SIGTERM 7']);
});

test('without an npm shell, the process outlives its parent', () => {
  for (const env of [{}, { KV_SHELL: '' }]) {
    const { self, killed } = started(env);
    self.ppid = 1;
    jest.advanceTimersByTime(10_000);
    expect(killed).toEqual([]);
  }
});
