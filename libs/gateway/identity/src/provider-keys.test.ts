import { Shutdown } from '@kvstore/lifecycle';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { VirtualTime } from '@kvstore/testing';
import type { KeySet } from './key-set.ts';
import { ProviderKeys } from './provider-keys.ts';

const setOf = (kid: string): KeySet => ({ keys: [{ kty: 'EC', kid }] });
const SECOND = 1_000;

/**
 * A fake provider that responds with `answer`, and records the time of each request in seconds
 * since the start.
 */
function provider(first: KeySet | undefined) {
  const time = new VirtualTime();
  const logged: string[] = [];
  const log = new KvLogger('warn', { write: (line) => logged.push(line) });
  const shutdown = new Shutdown({ log, exit: () => undefined });
  const requests: number[] = [];
  const taken: KeySet[] = [];
  const state = { answer: first };
  const keys = new ProviderKeys({
    fetch: async () => {
      requests.push(time.nowMs / SECOND);
      if (state.answer === undefined) throw new Error('it answers with the status 500');
      return state.answer;
    },
    onChange: (keys) => taken.push(keys),
    log,
    shutdown,
    time,
  });
  /** Triggers a renewal, as a token with an unknown key does. */
  const renewAt = async (second: number): Promise<void> => {
    time.goTo(second * SECOND);
    await keys.refreshIfDue();
  };
  return { state, requests, taken, logged, renewAt, shutdown, time };
}

test('unknown keys cause one request in 30 s', async () => {
  const { state, requests, taken, renewAt } = provider(setOf('a'));
  await renewAt(0);
  state.answer = setOf('b');
  await renewAt(29);
  expect(requests).toEqual([0]);
  await renewAt(30);
  await renewAt(31);
  await renewAt(59);
  expect(requests).toEqual([0, 30]);
  expect(taken).toEqual([setOf('a'), setOf('b')]);
});

test('without unknown keys the provider is asked every hour', async () => {
  const { requests, renewAt, shutdown, taken, time } = provider(setOf('a'));
  await renewAt(0);
  await renewAt(3_600);
  await renewAt(7_200);
  expect(requests).toEqual([0, 3_600, 7_200]);
  expect(taken).toHaveLength(1);
  await shutdown.run('test', 0);
  time.goTo(20_000 * SECOND);
  expect(requests).toHaveLength(3);
});

test('a provider that fails is logged once, asked again, and changes no keys', async () => {
  const { state, requests, taken, logged, renewAt } = provider(setOf('a'));
  await renewAt(0);
  state.answer = undefined;
  await renewAt(40);
  await renewAt(70);
  await renewAt(100);
  expect(requests).toEqual([0, 40, 70, 100]);
  expect(taken).toEqual([setOf('a')]);
  expect(logged).toHaveLength(1);
  expect(logged[0]).toContain('it answers with the status 500');
  expect(logged[0]).toContain('the known keys stay valid');
});

test('a provider that has never answered is asked every 5 s', async () => {
  const { state, requests, taken, logged, renewAt } = provider(undefined);
  for (const second of [0, 5, 9]) await renewAt(second);
  state.answer = setOf('a');
  await renewAt(10);
  await renewAt(20);
  expect(requests).toEqual([0, 5, 10]);
  expect(taken).toEqual([setOf('a')]);
  expect(logged[0]).toContain('every token is refused');
});
