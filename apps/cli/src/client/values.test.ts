import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants, gzipSync, zstdCompressSync } from 'node:zlib';
import { Entry } from '@kvstore/client';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { decompressedBytes, decompressedStream, readObject } from './values.ts';

describe('JSON of the command line', () => {
  const directory = directoryForAllTests();

  function read(content: string | Uint8Array): Promise<object> {
    writeFileSync(join(directory.path, 'file'), content);
    return readObject(`@${join(directory.path, 'file')}`, 'it');
  }

  test('is read from UTF-8 and UTF-16 with a byte-order mark', async () => {
    const text = '\uFEFF{"a": "café", "n": [60.0, 1e3, 9007199254740991]}\r\n';
    const utf16 = () => Buffer.from(text, 'utf16le');
    for (const content of [text, utf16(), utf16().swap16()]) {
      expect(await read(content)).toEqual({ a: 'café', n: [60, 1_000, Number.MAX_SAFE_INTEGER] });
    }
  });

  test.each([
    [Buffer.from('{\n"a": "caf\xe9"}', 'latin1'), 'it: line 2 is not UTF-8'],
    ['{"a": {"b": 1, "b": 2}}', 'line 1, column 16: "b" is given twice'],
    ['{"a": 9007199254740993}', '"9007199254740993" would be rounded'],
    ['{"a": 1e400}', '"1e400" would be rounded'],
    ['{}\n{}', 'line 2, column 1: this is not valid JSON'],
    [`{"a": ${'['.repeat(1_001)}`, 'nested more than 1000 levels'],
    ['[]', 'it must be a JSON object'],
  ])('%j is refused', async (content, message) => {
    await expect(read(content)).rejects.toThrow(message);
  });
});

function entryOf(coding: string, ...parts: readonly Uint8Array[]): Entry {
  const value = Buffer.concat(parts).toString('base64');
  return new Entry({ key: 'k', value, encoding: 'base64', content_encoding: coding });
}

const TEXT = Array.from({ length: 60_000 }, (_, i) => (i * i) % 251).join();
const COMPRESSED = {
  gzip: gzipSync(TEXT),
  br: brotliCompressSync(TEXT, { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } }),
  zstd: zstdCompressSync(TEXT, { params: { [constants.ZSTD_c_checksumFlag]: 1 } }),
};

describe.each([
  ['whole', async (entry: Entry) => Buffer.from(await decompressedBytes(entry)).toString()],
  [
    'in parts',
    async (entry: Entry) =>
      Buffer.concat(await Array.fromAsync(decompressedStream(entry))).toString(),
  ],
])('a compressed value that is read %s', (_how, read) => {
  test.each(Object.entries(COMPRESSED))('is exact, or refused: %s', async (coding, bytes) => {
    expect(await read(entryOf(coding, bytes))).toBe(TEXT);
    const other = Buffer.from('not compressed');
    for (const parts of [[], [other], [bytes.subarray(0, -9)], [bytes, other]]) {
      await expect(read(entryOf(coding, ...parts))).rejects.toThrow(
        `k is marked as ${coding}, but`,
      );
    }
  });

  test('has all of its frames', async () => {
    const skippable = Buffer.from('532a4d1801000000ff', 'hex');
    const frames = ['', 'a', 'b'.repeat(300_000)].map((text) => zstdCompressSync(text));
    expect(await read(entryOf('zstd', skippable, ...frames))).toBe(`a${'b'.repeat(300_000)}`);
    expect(await read(entryOf('gzip', gzipSync('a'), gzipSync('b')))).toBe('ab');
  });
});

test('a value that decompresses to gigabytes is not read whole', async () => {
  const frame = zstdCompressSync(Buffer.alloc(8 * 1024 * 1024));
  const entry = entryOf('zstd', ...Array<Buffer>(256).fill(frame));
  await expect(decompressedBytes(entry)).rejects.toThrow(
    'the value of k decompresses to more than',
  );
});
