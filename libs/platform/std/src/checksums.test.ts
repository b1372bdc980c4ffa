import * as fc from 'fast-check';
import { nextChain } from './chain.ts';
import { crc32c } from './crc32c.ts';
import { type Chain, chain, logIndex, term } from './identity.ts';
import { encodeUtf8 } from './utf8.ts';
import { xxh32 } from './xxh32.ts';

describe('CRC-32C', () => {
  test('has the check value of the catalogue and the vectors of RFC 3720 B.4', () => {
    expect(crc32c(encodeUtf8('123456789'))).toBe(0xe306_9283);
    expect(crc32c(new Uint8Array(32))).toBe(0x8a91_36aa);
    expect(crc32c(new Uint8Array(32).fill(0xff))).toBe(0x62a8_ab43);
    expect(crc32c(Uint8Array.from({ length: 32 }, (_, i) => i))).toBe(0x46dd_794e);
    expect(crc32c(Uint8Array.from({ length: 32 }, (_, i) => 31 - i))).toBe(0x113f_db5c);
  });

  test('continues over parts', async () => {
    const part = fc.uint8Array({ maxLength: 1_000, size: 'max' });
    await fc.assert(
      fc.property(part, part, (a, b) => {
        expect(crc32c(b, crc32c(a))).toBe(crc32c(Buffer.concat([a, b])));
      }),
    );
  });
});

/** A literal implementation of the xxHash32 specification. */
function reference(bytes: Uint8Array, seed: number): number {
  const [p1, p2, p3, p4, p5] = [2654435761n, 2246822519n, 3266489917n, 668265263n, 374761393n];
  const u32 = (value: bigint): bigint => BigInt.asUintN(32, value);
  const rotate = (value: bigint, by: bigint): bigint =>
    u32((u32(value) << by) | (u32(value) >> (32n - by)));
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const start = BigInt(seed);
  const lanes = [start + p1 + p2, start + p2, start, start - p1].map(u32);
  let at = 0;
  for (; at + 16 <= bytes.length; at += 16) {
    for (const [n, lane] of lanes.entries()) {
      const word = BigInt(view.getUint32(at + 4 * n, true));
      lanes[n] = u32(rotate(lane + u32(word * p2), 13n) * p1);
    }
  }
  const rotations = [1n, 7n, 12n, 18n];
  const sum = lanes.reduce((all, lane, n) => all + rotate(lane, rotations[n]!), 0n);
  let hash = u32((bytes.length >= 16 ? sum : start + p5) + BigInt(bytes.length));
  for (; at + 4 <= bytes.length; at += 4) {
    hash = u32(rotate(hash + BigInt(view.getUint32(at, true)) * p3, 17n) * p4);
  }
  for (; at < bytes.length; at++) hash = u32(rotate(hash + BigInt(bytes[at]!) * p5, 11n) * p1);
  hash = u32((hash ^ (hash >> 15n)) * p2);
  hash = u32((hash ^ (hash >> 13n)) * p3);
  return Number(hash ^ (hash >> 16n));
}

describe('XXH32', () => {
  test('has the reference values', () => {
    expect(xxh32(new Uint8Array(0))).toBe(0x02cc_5d05);
    expect(xxh32(encodeUtf8('a'))).toBe(0x550d_7456);
    expect(xxh32(encodeUtf8('abc'))).toBe(0x32d1_53ff);
    expect(xxh32(encodeUtf8('Nobody inspects the spammish repetition'))).toBe(0xe229_3b2f);
  });

  test('follows the specification for any length and seed', () => {
    const all = Uint8Array.from({ length: 100_040 }, (_, i) => (i * i) >>> 3);
    const lengths = [...Array(40).keys()].map((n) => 500 + n);
    for (const length of [...lengths, 100_003]) {
      const bytes = all.subarray(3, 3 + length);
      for (const seed of [0, 0xffff_fffe]) {
        expect([length, seed, xxh32(bytes, seed)]).toEqual([length, seed, reference(bytes, seed)]);
      }
    }
  });
});

describe('the chain', () => {
  const body = encodeUtf8('entry');
  const start: Chain = chain(0);

  test('depends on everything before and in the entry', () => {
    const base = nextChain(start, logIndex(1), term(1), 1, body);
    expect(nextChain(start, logIndex(1), term(1), 1, body)).toBe(base);
    expect(nextChain(chain(1), logIndex(1), term(1), 1, body)).not.toBe(base);
    expect(nextChain(start, logIndex(2), term(1), 1, body)).not.toBe(base);
    expect(nextChain(start, logIndex(1), term(2), 1, body)).not.toBe(base);
    expect(nextChain(start, logIndex(1), term(1), 0, body)).not.toBe(base);
    expect(nextChain(start, logIndex(1), term(1), 1, encodeUtf8('Entry'))).not.toBe(base);
  });

  test('is a safe integer and spreads over both halves', () => {
    let current = start;
    let high = 0;
    for (let i = 1; i <= 1000; i++) {
      current = nextChain(current, logIndex(i), term(1), 1, body);
      expect(Number.isSafeInteger(current)).toBe(true);
      high |= Math.floor(current / 2 ** 32);
    }
    expect(high).toBe(0x1f_ffff);
  });
});
