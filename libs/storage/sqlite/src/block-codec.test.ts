import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { Compression } from '@kvstore/lsm';
import { DecodeError, SeededRandom } from '@kvstore/std';
import { compress, decompress } from './block-codec.ts';

const codecs = [
  ['snappy', Compression.snappy],
  ['zstd', Compression.zstd],
  ['lz4', Compression.lz4],
] as const;

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

function records(length: number, seed = 1): Uint8Array {
  const random = new SeededRandom(seed);
  let text = '';
  for (let id = 0; text.length < length; id++) {
    text += `{"id":"user-${id}","age":${random.below(90)},"token":"${random.below(2 ** 31)}"}`;
  }
  return utf8(text.slice(0, length));
}

function noise(length: number): Uint8Array {
  const random = new SeededRandom(7);
  return Uint8Array.from({ length }, () => random.below(256));
}

const samples = [
  ['a block', records(16_384)],
  ['a block that is longer than a match can reach back', records(300_000)],
  ['a value of a megabyte', records(1_000_000)],
  ['one byte again and again', new Uint8Array(70_000).fill(7)],
  ['a pattern of three bytes', utf8('abc'.repeat(1_000))],
  ['a large block of which most is noise', Buffer.concat([records(82_000), noise(180_000)])],
  [
    'long literals between matches',
    Uint8Array.from([...records(900), ...noise(300), ...records(900)]),
  ],
  ['a part of a larger buffer', records(20_000).subarray(101, 16_000)],
] as const;

describe.each(codecs)('%s', (_name, codec) => {
  test.each(samples)('round-trips %s', (_what, raw) => {
    const compressed = compress(codec, raw) as Uint8Array;
    expect(compressed.length).toBeLessThanOrEqual((raw.length * 7) / 8);
    const again = decompress(codec, compressed, raw.length);
    expect(Buffer.compare(again, raw)).toBe(0);
    expect(again.buffer.byteLength).toBe(raw.length);
  });

  test('round-trips blocks of every length', () => {
    for (let length = 0; length < 300; length++) {
      const raw = utf8('abcdefgh12'.repeat(60)).subarray(0, length);
      const compressed = compress(codec, raw);
      if (compressed === undefined) expect(length).toBeLessThan(50);
      else expect(Buffer.compare(decompress(codec, compressed, length), raw)).toBe(0);
    }
  });

  test('does not compress a block that would shrink by less than an eighth', () => {
    for (const length of [0, 1, 12, 100, 16_384, 100_000, 262_144]) {
      expect(compress(codec, noise(length))).toBeUndefined();
    }
  });

  test('damaged bytes are an error or have the right length', () => {
    const raw = records(500);
    const compressed = compress(codec, raw) as Uint8Array;
    for (let at = 0; at < compressed.length; at++) {
      for (const bits of [0x01, 0x04, 0x20, 0x80, 0xff]) {
        const damaged = compressed.slice();
        damaged[at] = (damaged[at] as number) ^ bits;
        expectLengthOrError(codec, damaged, raw.length);
      }
    }
  });

  test('a truncated or extended block and a wrong length are errors', () => {
    const raw = records(700);
    const compressed = compress(codec, raw) as Uint8Array;
    const refused = (bytes: Uint8Array, length: number): void =>
      expect(() => decompress(codec, bytes, length)).toThrow(DecodeError);
    for (let end = 0; end < compressed.length; end++) refused(compressed.subarray(0, end), 700);
    refused(Uint8Array.from([...compressed, 1]), 700);
    for (const length of [0, 1, 699, 701, 2 ** 31, 2 ** 40, -1, 0.5, Number.NaN]) {
      refused(compressed, length);
    }
  });

  test('random bytes are an error or have the right length', () => {
    const random = new SeededRandom(3);
    for (let round = 0; round < 1_000; round++) {
      const bytes = Uint8Array.from({ length: random.below(40) }, () => random.below(256));
      expectLengthOrError(codec, bytes, random.below(300));
    }
  });
});

function expectLengthOrError(codec: Compression, bytes: Uint8Array, length: number): void {
  let raw: Uint8Array;
  try {
    raw = decompress(codec, bytes, length);
  } catch (error) {
    if (error instanceof DecodeError) return;
    throw error;
  }
  expect(raw.length).toBe(length);
}

test('without compression a block is unchanged', () => {
  const raw = records(100);
  expect(compress(Compression.none, raw)).toBeUndefined();
  expect(decompress(Compression.none, raw, 100)).toEqual(raw);
  expect(() => decompress(Compression.none, raw, 99)).toThrow(DecodeError);
});

describe('blocks that the reference implementations wrote', () => {
  const text = `${'a database, a log, a database and a log; '.repeat(3)}${'x'.repeat(90)}the end`;

  test.each([
    [
      'snappy',
      Compression.snappy,
      'dc0140612064617461626173652c2061206c6f67010711130c20616e640916043b20fe29004629000078fe01006201001874686520656e64',
    ],
    [
      'lz4',
      Compression.lz4,
      'f002612064617461626173652c2061206c6f6707000413004220616e641600173b16000022000f2900311f780100467074686520656e64',
    ],
  ])('%s', (_name, codec, hex) => {
    const raw = decompress(codec, Buffer.from(hex, 'hex'), text.length);
    expect(Buffer.from(raw).toString()).toBe(text);
  });

  test('snappy with the forms that its own encoder does not write', () => {
    // A length in two bytes, and a copy whose distance takes four bytes.
    const hex = `4cf44700${Buffer.from('0123456789'.repeat(8)).toString('hex').slice(0, 144)}0f48000000`;
    const raw = decompress(Compression.snappy, Buffer.from(hex, 'hex'), 76);
    expect(Buffer.from(raw).toString()).toBe(`${'0123456789'.repeat(8).slice(0, 72)}0123`);
  });
});

describe.each(['snappy', 'lz4'] as const)('%s and the release 540eda48', (name) => {
  const read = (file: string): string =>
    readFileSync(join(import.meta.dirname, '../testdata', file), 'utf8');

  test('blocks written by the release can be read', () => {
    type Block = Record<'what' | 'sha256' | typeof name, string> & { length: number };
    const blocks = JSON.parse(read('blocks-540eda48.json')) as readonly Block[];
    const hashes = blocks.map((block) => {
      const raw = decompress(Compression[name], Buffer.from(block[name], 'base64'), block.length);
      return createHash('sha256').update(raw).digest('hex');
    });
    expect(hashes).toEqual(blocks.map(({ sha256 }) => sha256));
  });

  test('the release reads the blocks that are written now', () => {
    type Decoders = Record<typeof name, (bytes: Uint8Array, length: number) => Uint8Array>;
    const code = `${read('decoders-540eda48.txt')}; decoders`;
    const decoders = runInNewContext(code, { Buffer }) as Decoders;
    for (const [, raw] of samples) {
      const compressed = compress(Compression[name], raw) as Uint8Array;
      expect(Buffer.compare(decoders[name](compressed, raw.length), raw)).toBe(0);
    }
  });
});

describe('in a process of its own', () => {
  function run(code: string, ...flags: readonly string[]): string {
    const imports = `import { compress, decompress } from ${JSON.stringify(join(import.meta.dirname, 'block-codec.ts'))};`;
    const words = [
      '--conditions=kvstore-source',
      ...flags,
      '--input-type=module',
      '-e',
      imports + code,
    ];
    return spawnSync(process.execPath, words, { encoding: 'utf8' }).stdout.trim();
  }

  test('an addon is loaded only by a block that needs it', () => {
    const code = `
      import { createRequire } from 'node:module';
      const { cache } = createRequire(import.meta.url);
      for (const codec of [${Compression.zstd}, ${Compression.snappy}]) {
        compress(codec, new Uint8Array(100));
        console.log(['snappy', 'lz4'].map((name) => Object.keys(cache).some((path) => path.includes(name))).join());
      }`;
    expect(run(code)).toBe('false,false\ntrue,false');
  });

  test('an addon that cannot be loaded is not reported as damage', () => {
    const code = `try { decompress(${Compression.lz4}, Uint8Array.of(0), 0) } catch (error) { console.log(error.name, error.code, error.message) }`;
    expect(run(code, '--no-addons')).toMatch(
      /^DiskError OTHER the package lz4-napi cannot be loaded/,
    );
  });

  test('a block that claims gigabytes is refused without allocating them', () => {
    const code = `
      for (const [codec, length] of [[${Compression.snappy}, 100], [${Compression.snappy}, 2 ** 32 - 1], [${Compression.lz4}, 2 ** 32 - 1]]) {
        try { decompress(codec, Uint8Array.of(255, 255, 255, 255, 15, 0, 0), length) } catch (error) { console.log(error.cause.message) }
      }`;
    expect(run(code).split('\n')).toEqual(Array(3).fill('unexpected uncompressed block length'));
  });
});
