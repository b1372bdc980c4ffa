/** Random records with everything that a writer of entries can get wrong. */
import type { ValueRecord } from '@kvstore/state-machine';
import { encodeUtf8, type LogTimeMs, type Revision, type Random } from '@kvstore/std';

const PIECES = [
  'a',
  'key/',
  '7',
  '"',
  '\\',
  '\n',
  '\0',
  '\x1f',
  '\x7f',
  'é',
  '\u2028',
  '\ufeff',
  '😀',
];
const TAG_NAMES = ['b', 'a', '10', '2', '__proto__', 'é"'];
/** Some of these content types differ in one byte only. */
const TYPES = ['a/b', 'a/c', 'text/plain', 'next/plain', 'text/plaid', 'text-plain'];
const NUMBERS = [1, 9, 10, 127, 128, 999_999_999, 2 ** 31 - 1, 2 ** 31, 2 ** 53 - 1];
const TIMES = [1, 999, 1_000, Date.UTC(2000, 1, 29), Date.UTC(2100, 2) - 1, Date.UTC(10_000, 0)];

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)] as Item;
}

export function randomText(random: Random, piecesMax: number): string {
  const pieces = random.below(2) === 0 ? PIECES : PIECES.slice(0, 3);
  return Array.from({ length: random.below(piecesMax + 1) }, () => pick(random, pieces)).join('');
}

function randomValue(random: Random): Uint8Array {
  const text = randomText(random, 60).repeat(random.below(40) === 0 ? 600 : 1);
  const bytes = encodeUtf8(text);
  if (random.below(4) === 0) bytes[random.below(bytes.length + 1)] = 0x80 + random.below(0x80);
  return bytes;
}

export function randomRecord(random: Random): ValueRecord {
  const sometimes = (): boolean => random.below(4) === 0;
  const number = (): number => (sometimes() ? pick(random, NUMBERS) : 1 + random.below(100_000));
  const anyTime = (): number => random.below(200_000) * 86_400_000 + 1 + random.below(86_400_000);
  const time = () => (sometimes() ? pick(random, TIMES) : anyTime()) as LogTimeMs;
  const chunks = sometimes() ? { upload: number(), count: 3, bytes: 2 ** 20 } : undefined;
  return {
    kind: 'value',
    modRevision: number() as Revision,
    createRevision: number() as Revision,
    version: number(),
    createdAt: time(),
    updatedAt: time(),
    expiresAt: sometimes() ? time() : undefined,
    contentType: sometimes() ? randomText(random, 40) : pick(random, TYPES),
    tags: TAG_NAMES.filter(() => random.below(8) === 0).map((name) => ({
      name,
      value: randomText(random, 5),
    })),
    value: chunks === undefined ? randomValue(random) : new Uint8Array(0),
    ...(sometimes() && { contentEncoding: pick(random, ['gzip', 'zstd']) }),
    ...(sometimes() && { lease: number() }),
    ...(sometimes() && { checksum: random.below(2 ** 16) * 65_537 }),
    ...(chunks && { chunks }),
  };
}

/** Encodes two documents in alternating pieces, as concurrent answers do. */
export function interleaved(pieces: () => Generator<Buffer>): readonly string[] {
  const other = pieces();
  const pairs = Array.from(pieces(), (piece) => [piece, other.next().value as Buffer] as const);
  return ([0, 1] as const).map((side) => String(Buffer.concat(pairs.map((pair) => pair[side]))));
}
