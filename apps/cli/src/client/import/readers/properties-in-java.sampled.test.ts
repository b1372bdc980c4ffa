/** Compares the reader of `.properties` files with Java's own, on random files. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { amount, Dice, needs } from '@kvstore/testing';
import { Unreadable } from '../imported.ts';
import { propertiesRecords } from './properties.ts';

const TOKENS = [
  ...Array.from('ab=:#! \t\f\\\\\n\n\rntué\u00a0'),
  '\r\n',
  '\\\n',
  '\\u00e9',
  '\\u00',
];
const hex = (data: string | Uint8Array): string => Buffer.from(data).toString('hex');

/** Has the form of the output of `ReadProperties.java`. */
async function read(file: string): Promise<string | undefined> {
  const options = { document: undefined, warn: () => undefined };
  try {
    const records = await propertiesRecords(Readable.from([Buffer.from(file)]), options);
    return Array.from(records, ({ key, value }) => `${hex(key)}=${hex(value)}`)
      .toSorted()
      .join();
  } catch (error) {
    if (error instanceof Unreadable) return undefined;
    throw error;
  }
}

test('a random file is read as Java reads it, or refused', async () => {
  needs(spawnSync('javac', ['-version']).status === 0, 'a JDK');
  const dice = new Dice(1);
  const files = Array.from({ length: amount(3_000, 50_000) }, () =>
    dice.list(16, () => dice.pick(TOKENS)).join(''),
  );
  const java = spawnSync('java', [join(import.meta.dirname, 'testdata/ReadProperties.java')], {
    input: files.map((file) => `${hex(file)}\n`).join(''),
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  });
  const expected = java.stdout.split('\n');
  let readCount = 0;
  for (const [index, file] of files.entries()) {
    const keys = await read(file);
    if (keys === undefined) continue;
    expect({ file, keys }).toEqual({ file, keys: expected[index] });
    readCount++;
  }
  expect(readCount).toBeGreaterThan(files.length / 2);
});
