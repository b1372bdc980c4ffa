/**
 * Tests for every decoder of the wire and the disk. They use truncated encodings, flipped bits,
 * lengths and counts that are too large, random bytes, and a corpus of named cases.
 *
 * Whatever the input is, the decoder
 *   1. returns a value or throws one of its own errors
 *   2. allocates at most a small multiple of the input's size, whatever lengths it claims
 *   3. finishes quickly
 *   4. accepts no truncated and no extended encoding, unless `isOpenEnded`
 *   5. returns only values that encode to the same bytes (`encode`), unless `isLenient`
 *
 * The corpus is the file `<name>.txt` in the directory `corpus`. Its blocks are separated by empty
 * lines. Each has a title, hexadecimal bytes, `----`, and the expected result. Lines with # are
 * comments. `REWRITE=1` replaces the expected results by the present ones.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import * as fc from 'fast-check';
import { DecodeError } from '@kvstore/std';

export interface HostileDecoder<Value> {
  /**
   * Valid encodings of at most some 200 bytes, one of each kind. All of them are damaged in every
   * way.
   */
  readonly samples: readonly Uint8Array[];
  decode(bytes: Uint8Array): Value;
  /** Provide this if a decoded value keeps all the information of its bytes. */
  encode?(value: Value): Uint8Array;
  /** The errors that the decoder may throw. Default: `DecodeError`. */
  readonly refusals?: readonly ErrorClass[];
  /** For decoders that return a refusal instead of throwing: why the bytes were refused. */
  refusalOf?(value: Value): string | undefined;
  /** A message may end after any field, or have further bytes after its end. */
  readonly isOpenEnded?: boolean;
  /** Several encodings have the same meaning. Encoding a decoded value again gives the canonical encoding. */
  readonly isLenient?: boolean;
  /** The directory of the corpus. */
  readonly corpus: string;
}

type ErrorClass = abstract new (...parameters: never[]) => Error;
type Attempt<Value> = { readonly value: Value } | { readonly refused: string };

const MEASURES = 3;
const ALLOCATED_BYTES_MAX = 1 << 20;
const CPU_MS_MAX = 500;
const RANDOM_RUNS = 400;
const RANDOM_BYTES_MAX = 120;
const WIDTHS = [1, 2, 4, 8] as const;

export function hostileBytes<Value>(name: string, decoder: HostileDecoder<Value>): void {
  const { samples } = decoder;
  const attempt = (bytes: Uint8Array): Attempt<Value> => attemptOf(decoder, bytes);

  describe(`${name}, from hostile bytes`, () => {
    test('valid encodings are accepted', () => {
      expect(samples.length).toBeGreaterThan(0);
      for (const sample of samples) expect(attempt(sample)).toHaveProperty('value');
    });

    test('every truncation, and one extra byte', () => {
      for (const sample of samples) {
        const cuts = Array.from(sample, (_, length) => sample.subarray(0, length));
        for (const bytes of [...cuts, append(sample, 0), append(sample, 0xff)]) {
          const isRefused = 'refused' in attempt(bytes);
          if (decoder.isOpenEnded !== true)
            expect([hex(bytes), isRefused]).toEqual([hex(bytes), true]);
        }
      }
    });

    test('every flipped bit', () => {
      for (const sample of samples) {
        for (let bit = 0; bit < sample.length * 8; bit++) {
          const flipped = sample.slice();
          flipped[bit >>> 3] = (flipped[bit >>> 3] as number) ^ (1 << (bit & 7));
          attempt(flipped);
        }
      }
    });

    test('every number set to its maximum, to zero, and to one more than is available', () => {
      for (const sample of samples) for (const bytes of exaggerations(sample)) attempt(bytes);
    });

    test('random bytes, alone and after a prefix of a valid encoding', async () => {
      const begun = fc.record({
        sample: fc.constantFrom(...samples),
        cut: fc.nat(),
        rest: fc.uint8Array({ maxLength: RANDOM_BYTES_MAX }),
      });
      await fc.assert(
        fc.property(begun, ({ sample, cut, rest }) => {
          attempt(rest);
          attempt(Uint8Array.from([...sample.subarray(0, cut % (sample.length + 1)), ...rest]));
        }),
        { numRuns: RANDOM_RUNS },
      );
    });

    test('its corpus', () => {
      const path = join(decoder.corpus, `${name.replaceAll(' ', '-')}.txt`);
      const cases = parseCorpus(readFileSync(path, 'utf8'));
      expect(cases.length).toBeGreaterThan(0);
      const now = cases.map((each) => ({ ...each, outcome: outcomeOf(attempt(each.bytes)) }));
      if (process.env['REWRITE'] === '1') writeFileSync(path, renderCorpus(now));
      else expect(now).toEqual(cases);
    });
  });
}

/** Decodes once, and checks the rules that apply to any bytes. Throws if one is broken. */
export function attemptOf<Value>(
  decoder: HostileDecoder<Value>,
  bytes: Uint8Array,
): Attempt<Value> {
  let { attempt, allocated, cpuMs } = measured(decoder, bytes);
  // Measure again, because JIT compilation and garbage collection also count. A wasteful decoder
  // exceeds the limit every time.
  for (let i = 1; i < MEASURES && (allocated > ALLOCATED_BYTES_MAX || cpuMs > CPU_MS_MAX); i++) {
    const again = measured(decoder, bytes);
    attempt = again.attempt;
    allocated = Math.min(allocated, again.allocated);
    cpuMs = Math.min(cpuMs, again.cpuMs);
  }
  if (allocated > ALLOCATED_BYTES_MAX)
    throw new Error(`${hex(bytes)}: allocated ${allocated} bytes`);
  if (cpuMs > CPU_MS_MAX) throw new Error(`${hex(bytes)}: took ${cpuMs} ms`);
  if ('value' in attempt) checkEncodedAgain(decoder, bytes, attempt.value);
  return attempt;
}

function measured<Value>(decoder: HostileDecoder<Value>, bytes: Uint8Array) {
  const before = allocatedBytes();
  const { user } = process.threadCpuUsage();
  const attempt = decodeOnce(decoder, bytes);
  const cpuMs = (process.threadCpuUsage().user - user) / 1_000;
  return { attempt, allocated: allocatedBytes() - before, cpuMs };
}

function decodeOnce<Value>(decoder: HostileDecoder<Value>, bytes: Uint8Array): Attempt<Value> {
  const { refusals = [DecodeError] } = decoder;
  try {
    const value = decoder.decode(bytes);
    const refused = decoder.refusalOf?.(value);
    return refused === undefined ? { value } : { refused };
  } catch (error) {
    const own = refusals.find((refusal) => error instanceof refusal);
    if (own === undefined) throw new Error(`${hex(bytes)}: ${String(error)}`, { cause: error });
    return { refused: (error as Error).message };
  }
}

function checkEncodedAgain<Value>(
  decoder: HostileDecoder<Value>,
  bytes: Uint8Array,
  value: Value,
): void {
  if (decoder.encode === undefined) return;
  const encoded = decoder.encode(value);
  const { isLenient = false } = decoder;
  const again = isLenient ? decoder.encode(decoder.decode(encoded)) : bytes;
  if (hex(encoded) !== hex(again)) {
    throw new Error(`${hex(again)} is encoded as ${hex(encoded)}`);
  }
}

function allocatedBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

/** Overwrites every place that could hold a length, a count or an index. */
function* exaggerations(sample: Uint8Array): Generator<Uint8Array> {
  for (const width of WIDTHS) {
    for (let at = 0; at + width <= sample.length; at++) {
      const rest = sample.length - at - width;
      for (const [first, others] of [
        [0xff, 0xff],
        [0x7f, 0xff],
        [0, 0],
      ] as const) {
        const bytes = sample.slice();
        bytes.fill(others, at, at + width);
        bytes[at] = first;
        yield bytes;
      }
      const above = sample.slice();
      above.fill(0, at, at + width);
      above[at + width - 1] = (rest + 1) & 0xff;
      if (width > 1) above[at + width - 2] = (rest + 1) >>> 8;
      yield above;
    }
  }
}

interface Case {
  readonly comments: readonly string[];
  readonly title: string;
  readonly bytes: Uint8Array;
  readonly outcome: string;
}

function outcomeOf(attempt: Attempt<unknown>): string {
  return 'value' in attempt ? 'accepted' : `refused: ${attempt.refused}`;
}

function parseCorpus(text: string): Case[] {
  return text
    .split(/\n\n+/)
    .filter((block) => block.trim() !== '')
    .map((block) => {
      const lines = block.trim().split('\n');
      const comments = lines.filter((line) => line.startsWith('#'));
      const [title = '', ...rest] = lines.filter((line) => !line.startsWith('#'));
      const rule = rest.indexOf('----');
      const digits = (rule < 0 ? rest : rest.slice(0, rule)).join('').replaceAll(' ', '');
      const bytes = Uint8Array.from(Buffer.from(digits, 'hex'));
      if (bytes.length * 2 !== digits.length) throw new Error(`${title}: not hexadecimal`);
      return { comments, title, bytes, outcome: rule < 0 ? '' : rest.slice(rule + 1).join('\n') };
    });
}

const LINE_BYTES = 40;

function renderCorpus(cases: readonly Case[]): string {
  const blocks = cases.map(({ comments, title, bytes, outcome }) => {
    const lines = hex(bytes).match(new RegExp(`.{1,${2 * LINE_BYTES}}`, 'g')) ?? [];
    return [...comments, title, ...lines, '----', outcome].join('\n');
  });
  return `${blocks.join('\n\n')}\n`;
}

function append(bytes: Uint8Array, byte: number): Uint8Array {
  return Uint8Array.from([...bytes, byte]);
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex');
}
