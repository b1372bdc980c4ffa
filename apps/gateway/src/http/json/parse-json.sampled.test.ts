/**
 * Compares our request JSON parser with `JSON.parse`. Ours rejects more input, for exactly two
 * reasons: duplicate member names and deep nesting. It never returns a different value.
 */
import { isUtf8 } from 'node:buffer';
import { FieldError, parseJson } from '@kvstore/api';
import { amount, forSeeds, jsonLike } from '@kvstore/testing';
import { NESTING_MAX } from '@kvstore/api';

const REFUSED = Symbol('refused');
const STRING = /"(?:[^"\\]|\\.)*"/g;

function ours(bytes: Uint8Array): unknown {
  try {
    return parseJson(bytes);
  } catch (error) {
    if (error instanceof FieldError) return REFUSED;
    throw error;
  }
}

function reference(text: string): unknown {
  let names = 0;
  let value: unknown;
  try {
    value = JSON.parse(text, (_name, each: unknown) => {
      if (typeof each === 'object' && !Array.isArray(each)) names += Object.keys(each ?? {}).length;
      return each;
    });
  } catch {
    return REFUSED;
  }
  // Each member has one colon. If the value has fewer names, one has replaced another.
  return text.replaceAll(STRING, '').split(':').length - 1 === names ? value : REFUSED;
}

function depthOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  return 1 + Math.max(0, ...Object.values(value).map(depthOf));
}

test('random and mutated JSON is read as JSON.parse reads it, in every encoding', async () => {
  const seen = { read: 0, refused: 0 };
  await forSeeds(amount(2_000, 20_000), (dice) => {
    const bytes = jsonLike(dice);
    if (!isUtf8(bytes)) return expect(ours(bytes)).toBe(REFUSED);
    const text = bytes.toString().replace(/^\uFEFF/, '');
    const expected = reference(text);
    const wide = (): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');
    const sent = dice.pick([bytes, Buffer.from(`\uFEFF${text}`), wide(), wide().swap16()]);
    expect([text, ours(sent)]).toEqual([text, expected]);
    seen[expected === REFUSED ? 'refused' : 'read'] += 1;
  });
  expect(Math.min(seen.read, seen.refused)).toBeGreaterThan(500);
});

test('the nesting depth of a long body matches that of JSON.parse', async () => {
  const padding = ' '.repeat(64 * 1024);
  await forSeeds(amount(400, 2_000), (dice) => {
    const inner = jsonLike(dice).toString();
    const value = reference(inner);
    if (value === REFUSED) return;
    const isTooDeep = dice.oneIn(2);
    const levels = NESTING_MAX - depthOf(value) + (isTooDeep ? 1 : 0);
    const text = '['.repeat(levels) + inner + ']'.repeat(levels);
    const read = ours(Buffer.from(text + padding));
    expect([inner, read]).toEqual([inner, isTooDeep ? REFUSED : JSON.parse(text)]);
  });
});
