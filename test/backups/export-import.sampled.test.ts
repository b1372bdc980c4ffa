/**
 * Whatever is stored comes back the same through a file, or the file is refused and nothing is written. Each seed fills a namespace
 * of a real node with random entries, and moves them by every route into another one. The commands run in this process.
 * `SEED=…` repeats a seed.
 */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { Limits } from '@kvstore/contract';
import { SeededRandom } from '@kvstore/std';
import { amount, longTest, runSeed } from '@kvstore/testing';
import { runClientCommand } from '../../apps/cli/src/client/client-command.ts';
import { clientCommandOf } from '../../apps/cli/src/client/client-commands.ts';
import { CommandError } from '../../apps/cli/src/command-error.ts';
import { Member } from '../support/member.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const given = process.env['SEED'];
const SEEDS = given
  ? [Number(given)]
  : Array.from({ length: amount(1, 6) }, (_, i) => runSeed() + i);

const directory = directoryForAllTests();
let node: Member;
let kv: KvClient;
let namespaces = 0;

beforeAll(async () => {
  node = await Member.start({ dataDir: directory.path });
  kv = new KvClient(node.rest, { timeout: '60s' });
});

interface Stored {
  readonly key: string;
  readonly value: Buffer;
  readonly contentType: string;
  readonly contentEncoding?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly ttl?: number;
}

const BYTES = 'application/octet-stream';
const isText = (value: Buffer): boolean =>
  isUtf8(value) &&
  value.every((byte) => byte >= 0x20 || '\t\n\v\f\r'.includes(String.fromCharCode(byte)));
const CHARS = [
  'a',
  'Z',
  '0',
  '/',
  '.',
  ' ',
  '"',
  '\\',
  '\n',
  '\r',
  '\0',
  '\x1b',
  '%',
  '?',
  '#',
  '+',
  '=',
  'é',
  '\u2028',
  '\uFEFF',
  '\uFFFD',
  '😀',
];
const KEYS = ['.', '..', 'a/../b', '/', '__proto__', 'key', 'value', 'kvs', 'é'.repeat(512)];
const TYPES = [BYTES, 'text/plain', 'application/json', 'Text/HTML; charset="x"'];
const SIZES = [0, 1, 100, 8_193, 70_000, Limits.inlineBytesMax];
const NUMBERS = ['1234567890123456789', '-0', '1.10', '1e400', '0.1234567890123456789012', '7'];

class Dice extends SeededRandom {
  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item;
  }

  some<Item>(max: number, make: () => Item): Item[] {
    return Array.from({ length: this.below(max + 1) }, make);
  }

  text(max = 12): string {
    return this.some(max, () => this.pick(CHARS)).join('');
  }

  key(): string {
    return this.oneIn(3) ? this.pick(KEYS) : this.text() || 'k';
  }

  bytes(size: number): Buffer {
    const binary = Buffer.from(this.some(300, () => this.below(256)));
    return Buffer.alloc(
      size,
      this.oneIn(2) ? binary.toString('latin1') : this.text(300),
      this.pick(['latin1', 'utf8']),
    );
  }

  /** Random JSON without white space. */
  json(): string {
    if (this.oneIn(4)) return `[${this.some(3, () => this.json()).join()}]`;
    if (this.oneIn(4)) return `{${JSON.stringify(this.text())}:${this.json()}}`;
    return this.pick([...NUMBERS, 'null', 'true']);
  }

  entry(key: string, size = this.pick(SIZES)): Stored {
    const tags = this.some(
      Limits.tagsMax,
      () => [this.pick(['a', 'b.c', '__proto__', '1']), this.text()] as const,
    );
    const isPadded = size <= Limits.inlineBytesMax && this.oneIn(8);
    return {
      key,
      value: this.oneIn(3) && size < 1_000 ? Buffer.from(this.text()) : this.bytes(size),
      contentType: isPadded ? ' text/plain ' : this.pick(TYPES),
      ...(this.oneIn(4) && { contentEncoding: this.pick(['gzip', 'br', 'zstd']) }),
      ...(this.oneIn(2) && { tags: Object.fromEntries(tags) }),
      ...(this.oneIn(3) && { ttl: this.pick([3_600, 86_400, Limits.ttlMsMax / 1_000]) }),
    };
  }

  /** Encodes text in one of the ways that editors and shells save it. */
  saved(text: string): Buffer {
    const lines = this.oneIn(3) ? text.replaceAll('\n', '\r\n') : text;
    return this.oneIn(2)
      ? Buffer.from(lines)
      : Buffer.from(`\uFEFF${lines}`, this.pick(['utf8', 'utf16le']));
  }
}

/** Returns what the command has printed. */
async function kvstore(name: string, ...words: readonly string[]): Promise<string> {
  const printed: string[] = [];
  const spies = [
    jest
      .spyOn(process.stdout, 'write')
      .mockImplementation((text) => printed.push(Buffer.from(text).toString()) > 0),
    jest.spyOn(process.stderr, 'write').mockReturnValue(true),
  ];
  try {
    const line = [...words, '--endpoints', node.rest, '--timeout', '60s'];
    await runClientCommand(clientCommandOf([name])!, line);
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
  return printed.join('');
}

/** Returns the name of a new namespace that has the entries. */
async function stored(entries: readonly Stored[]): Promise<string> {
  const namespace = `from-${namespaces++}`;
  const store = kv.namespace(namespace);
  await Promise.all(
    entries.map(({ key, value, ...options }) =>
      value.length > Limits.inlineBytesMax
        ? store.put(key, value, options)
        : store.atomic().set(key, value, options).commit(),
    ),
  );
  return namespace;
}

function comparable({ key, value, contentType, contentEncoding, tags = {}, ttl }: Stored) {
  const hash = createHash('sha1').update(value).digest('hex');
  const shown = `${value.length} bytes ${value.subarray(0, 40).toString('latin1')} ${hash}`;
  // The TTL is rounded to half hours, because it counts down while the test runs.
  const left = ttl === undefined ? 'no end' : Math.round(ttl / 1_800);
  const sortedTags = Object.entries(tags).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([key, shown, contentType, contentEncoding, sortedTags, left]);
}

async function contentOf(namespace: string): Promise<readonly string[]> {
  const entries = await Array.fromAsync(kv.namespace(namespace).list());
  const all = entries.map((entry) => {
    const { key, contentType, contentEncoding, tags, expiresAt } = entry;
    return comparable({
      key,
      value: Buffer.from(entry.bytes()),
      contentType,
      tags,
      ...(contentEncoding && { contentEncoding }),
      ...(expiresAt && { ttl: (expiresAt.getTime() - Date.now()) / 1_000 }),
    });
  });
  return all.toSorted();
}

/** `outcome`: the entries that the file has, or the cause of its refusal. */
async function expectImport(
  file: Buffer,
  outcome: readonly Stored[] | RegExp,
  ...options: readonly string[]
): Promise<void> {
  const [path, namespace] = [join(directory.path, 'file'), `to-${namespaces++}`];
  writeFileSync(path, file);
  const imported = kvstore('import', path, '-n', namespace, ...options);
  if (outcome instanceof RegExp) {
    await expect(imported).rejects.toThrow(CommandError);
    await expect(imported).rejects.toThrow(outcome);
  } else await imported;
  const expected = outcome instanceof RegExp ? [] : outcome.map(comparable).toSorted();
  expect(await contentOf(namespace)).toEqual(expected);
}

describe.each(SEEDS)('SEED=%d', (seed) => {
  const dice = new Dice(seed);
  const keys = new Set(['first', 'second', ...dice.some(20, () => dice.key())]);
  const small = [...keys].map((key) => dice.entry(key));
  const large = dice.entry('large', Limits.inlineBytesMax + 1 + dice.below(100_000));
  const careful = dice.oneIn(3) ? ['--if-absent'] : [];
  /** Each test has its own random source, so that it can run alone. */
  const diceOf = (test: number) => new Dice(seed + test * 2 ** 32);

  test('an export comes back the same', async () => {
    const lines = await kvstore('export', '-n', await stored([...small, large]));
    await expectImport(diceOf(1).saved(lines), [...small, large], ...careful);
  });

  test('a listing as JSON comes back the same, unless it omits a value', async () => {
    const own = diceOf(2);
    const namespace = await stored(small);
    const listing = () => kvstore('get', '--prefix', '', '-n', namespace, '-o', 'json');
    await expectImport(own.saved(await listing()), small, ...careful);
    await kv.namespace(namespace).put(large.key, large.value);
    await expectImport(own.saved(await listing()), /^line \d+: the \d+ bytes of "large" are not/);
  });

  test('a field that is misnamed or of another type is never dropped', async () => {
    const own = diceOf(3);
    const lines = (await kvstore('export', '-n', await stored(small))).trimEnd().split('\n');
    const typos = [
      '"ttl":60',
      '"ttl_seconds":"60"',
      '"Tags":{}',
      '"contentType":"a/b"',
      '"expires_at":1',
    ];
    for (const typo of typos) {
      const at = own.below(lines.length);
      const edited = lines.with(at, `${lines[at]?.slice(0, -1)},${typo}}`).join('\n');
      await expectImport(own.saved(edited), new RegExp(`^line ${at + 1}: `));
    }
  });

  test('an object of keys is written as it stands', async () => {
    const own = diceOf(4);
    const names = new Set(['host', 'key', 'id', ...own.some(6, () => `k/${own.text()}`)]);
    const members = [...names].map((key) => {
      const isText = key === 'key' || (key !== 'id' && own.oneIn(2));
      const text = isText ? own.text() : key === 'id' ? `[${NUMBERS.join()}]` : own.json();
      const source = `${JSON.stringify(key)}: ${isText ? JSON.stringify(text) : text}`;
      const contentType = isText ? 'text/plain' : 'application/json';
      return { source, key, value: Buffer.from(text), contentType };
    });
    for (const gap of [' ', '\n  ']) {
      const file = `{${gap}${members.map(({ source }) => source).join(`,${gap}`)}}`;
      await expectImport(own.saved(file), members);
    }
  });

  test('dumps of etcd and Consul are written whole, and refused when they are truncated', async () => {
    const own = diceOf(5);
    const plain = [{ key: 'not empty', value: Buffer.from('1') }, ...small].map(
      ({ key, value }) => ({ key, value, contentType: isText(value) ? 'text/plain' : BYTES }),
    );
    const kvs = plain.map(({ key, value }) => ({
      key: Buffer.from(key).toString('base64'),
      ...(value.length > 0 && { value: value.toString('base64') }),
    }));
    const dump = { header: { revision: 9 }, kvs, count: kvs.length };
    await expectImport(own.saved(JSON.stringify(dump)), plain);
    const limited = { ...dump, kvs: kvs.slice(0, 1 + own.below(kvs.length - 1)), more: true };
    await expectImport(own.saved(JSON.stringify(limited)), /without --limit/);
    const items = plain.map(({ key, value }) => ({
      key,
      flags: 0,
      value: value.toString('base64'),
    }));
    const consul = JSON.stringify(items, undefined, '\t');
    await expectImport(own.saved(consul), plain);
    const cut = consul.slice(0, 1 + own.below(consul.length - 1));
    await expectImport(own.saved(cut), /^line \d+/);
  });
});

test('a listing does not change its namespace unless one is named', async () => {
  const entry = { key: 'a', value: Buffer.from('1'), contentType: BYTES };
  const [one, other] = [await stored([entry]), await stored([entry])];
  const listing = (namespace: string) => kvstore('get', 'a', '-n', namespace, '-o', 'json');
  await expectImport(
    Buffer.from((await listing(one)) + (await listing(other))),
    /^line 2: .* namespace/,
  );
  writeFileSync(join(directory.path, 'one'), await listing(one));
  await expect(kvstore('import', join(directory.path, 'one'))).rejects.toThrow('--namespace');
  expect(await contentOf('default')).toEqual([]);
});

test('a key that has expired or was replaced does not come back', async () => {
  const line = (fields: object) => `${JSON.stringify({ key: 'a', value: '', ...fields })}\n`;
  await expectImport(Buffer.from(line({ expires_at: '2020-01-01T00:00:00Z' })), []);
  const history = line({ mod_revision: 2 }) + line({ mod_revision: 1 });
  await expectImport(Buffer.from(history), /^line 2: an older version/);
});

longTest()('the longest line that an export can have comes back', async () => {
  const entry = { key: 'zeros', value: Buffer.alloc(Limits.valueBytesMax), contentType: BYTES };
  await expectImport(Buffer.from(await kvstore('export', '-n', await stored([entry]))), [entry]);
});

test('an import names the keys that the store refuses, and the line that it has reached', async () => {
  const namespace = 'refusing';
  await kv.call('SchemaSet', { namespace, prefix: '', schema: '{"type":"object"}' });
  const file = join(directory.path, 'refused.jsonl');
  const importing = (values: readonly string[]) => {
    const lines = values.map((value, i) => JSON.stringify({ key: `k${i + 1}`, value }));
    writeFileSync(file, lines.join('\n'));
    return kvstore('import', file, '--namespace', namespace);
  };
  await expect(importing(['1', '{}', '2', '{}'])).rejects.toMatchObject({
    code: 'SCHEMA_VIOLATION',
    message: expect.stringMatching(
      /^line 1: "k1": "k1" does not match .*\. Also failed: "k3" \(line 3\)\. The other keys up to line 4 were imported\. Stopped after 2 keys written$/,
    ) as string,
  });
  expect(await Array.fromAsync(kv.namespace(namespace).keys())).toEqual(['k2', 'k4']);
  await expect(importing(Array<string>(13).fill('1'))).rejects.toThrow('(line 11), and 2 more.');
  await expect(importing(['{}', '1'])).rejects.toThrow(/object\. Stopped after 1 /);
});
