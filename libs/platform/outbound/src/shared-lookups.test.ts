import { type Addresses, type NameEvent, SharedLookups } from './shared-lookups.ts';

const TIMEOUT_MS = 10_000;
/** An address or an error code for each name. Queries for other names are dropped. */
let zone: Record<string, string>;
let waiting: number;
let queries: number;
let events: NameEvent[];
let lookups: SharedLookups;

beforeEach(() => {
  jest.useFakeTimers();
  [zone, waiting, queries, events] = [{}, 0, 0, []];
  lookups = new SharedLookups(lookUp, (event) => events.push(event));
});
afterEach(() => jest.useRealTimers());

async function lookUp(name: string): Promise<Addresses> {
  queries++;
  const answer = zone[name];
  if (answer?.includes('.')) return [{ address: answer, family: 4 }];
  if (answer === undefined) {
    waiting++;
    await new Promise((resolve) => setTimeout(resolve, TIMEOUT_MS));
    waiting--;
  }
  const code = answer ?? 'EAI_AGAIN';
  throw Object.assign(new Error(code), { code, syscall: 'getaddrinfo' });
}

/** Returns the address or the error that a connection has got after `ms`. */
async function dial(name: string, ms = 0): Promise<string | undefined> {
  let outcome: string | undefined;
  lookups.resolve(name).then(
    ([{ address }]) => (outcome = address),
    (error: Error) => (outcome = error.message),
  );
  await jest.advanceTimersByTimeAsync(ms);
  return outcome;
}

test('connections share one look-up, and its failure during the pause', async () => {
  for (let i = 0; i < 10; i++) await dial('a', TIMEOUT_MS / 10);
  zone = { a: '10.0.0.1' };
  expect([await dial('a', 2_000), queries]).toEqual(['EAI_AGAIN', 1]);
  expect(await dial('a')).toBe('10.0.0.1');
  expect(events.map(({ isAnswered }) => isAnswered)).toEqual([false, true]);
});

test('names that have timed out take one slot together, and each gets its turn', async () => {
  const names = ['a', 'b', 'c'];
  for (const name of names) await dial(name, TIMEOUT_MS);
  events.length = 0;
  for (let i = 0; i < 12; i++) {
    for (const name of names) await dial(name, 1_000);
    expect(waiting).toBe(1);
  }
  expect(events.map(({ name }) => name)).toEqual(names);
});

test('the last known address is used while the resolver hangs or fails, but never overrides its answer', async () => {
  for (const [answer, expected] of [
    ['10.0.0.1', '10.0.0.1'],
    ['10.0.0.2', '10.0.0.2'],
    [undefined, '10.0.0.2'],
    ['EAI_AGAIN', '10.0.0.2'],
    ['ENOTFOUND', 'ENOTFOUND'],
    ['EAI_AGAIN', 'EAI_AGAIN'],
  ]) {
    zone = answer === undefined ? {} : { a: answer };
    expect(await dial('a', 500)).toBe(expected);
    await jest.advanceTimersByTimeAsync(2 * TIMEOUT_MS);
  }
});
