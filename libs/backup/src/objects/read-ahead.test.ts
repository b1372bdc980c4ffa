import { readAhead } from './read-ahead.ts';

const log: string[] = [];

async function* source(fails = false): AsyncGenerator<Uint8Array, void> {
  try {
    for (let n = 0; n < 3; n++) {
      log.push(`read ${n}`);
      if (fails && n === 1) throw new Error('no more');
      yield Uint8Array.of(n);
    }
  } finally {
    log.push('closed');
  }
}

beforeEach(() => void log.splice(0));

test('reads ahead by exactly one part', async () => {
  for await (const [n] of readAhead(source())) {
    await new Promise(setImmediate);
    log.push(`use ${n}`);
  }
  expect(log).toEqual(['read 0', 'read 1', 'use 0', 'read 2', 'use 1', 'closed', 'use 2']);
});

test('a failure comes after the parts before it', async () => {
  const used: unknown[] = [];
  const all = async (): Promise<void> => {
    for await (const [n] of readAhead(source(true))) used.push(n);
  };
  await expect(all()).rejects.toThrow('no more');
  expect(used).toEqual([0]);
});

test('a reader that stops early closes the source', async () => {
  for await (const _ of readAhead(source())) break;
  expect(log.at(-1)).toBe('closed');
});
