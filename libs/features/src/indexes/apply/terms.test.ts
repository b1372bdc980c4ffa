/** The scanner and the terms, compared with `JSON.parse` and with arithmetic. */
import { type IndexField, JsonScanner } from '@kvstore/state-machine';
import { compareBytes, encodeUtf8 } from '@kvstore/std';
import { type Dice, forSeeds, jsonLike } from '@kvstore/testing';
import { parseField } from './index-definition.ts';
import { TermReader, UNKNOWN_REVISION } from './terms.ts';

const POINTERS = ['/a', '/0', '/a/a', '/a/0', '/1/a', '/', '/b', '/é', '/😀', '/~1', '/\n', '/1/1'];
const strict = new TextDecoder('utf-8', { fatal: true });
const NOT_JSON = Symbol('not JSON');

function parsed(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(strict.decode(bytes));
  } catch {
    return NOT_JSON;
  }
}

function memberOf(document: unknown, pointer: string): unknown {
  let value = document;
  for (const segment of pointer.split('/').slice(1)) {
    const name = Array.isArray(value) ? segment : segment.replace('~1', '/');
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) {
      return undefined;
    }
    value = (value as Record<string, unknown>)[name];
  }
  return value;
}

const readerOf = (...fields: string[]) =>
  new TermReader(fields.map((field) => parseField(field) as IndexField));

const termOf = (field: string, json: string) => firstTerm(readerOf(field), encodeUtf8(json));

function firstTerm(reader: TermReader, value: Uint8Array) {
  const terms = reader.termsOf({ value, tags: [] }, UNKNOWN_REVISION);
  return typeof terms === 'string' ? terms : terms[0];
}

test('the scanner accepts what JSON.parse accepts, and finds the same members', async () => {
  const seen = { members: 0, strings: 0, refused: 0, twice: 0 };
  await forSeeds(20_000, (dice) => {
    const bytes = dice.oneIn(20) ? dice.bytes(6) : jsonLike(dice);
    const pointers = [dice.pick(['/a', '/0']), dice.pick(POINTERS), dice.pick(POINTERS)];
    const scanner = new JsonScanner(pointers);
    const [problem, document] = [scanner.scan(bytes), parsed(bytes)];
    if (problem?.includes('twice')) return void (seen.twice += 1);
    if ((problem !== undefined) !== (document === NOT_JSON)) throw new Error(`${problem}`);
    if (problem !== undefined) return void (seen.refused += 1);
    for (const [n, pointer] of pointers.entries()) {
      const [start = 0, member] = [scanner.starts[n], memberOf(document, pointer)];
      if (start === -1 && member === undefined) continue;
      expect(parsed(bytes.subarray(start, scanner.ends[n]))).toEqual(member);
      seen.members += 1;
      if (typeof member !== 'string') continue;
      const reader = readerOf(pointer);
      const lone = `${pointer} has a lone surrogate`;
      const expected = /\p{Cs}/u.test(member) ? lone : reader.termOfTexts([member]);
      expect(firstTerm(reader, bytes)).toEqual(expected);
      seen.strings += 1;
    }
  });
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(50);
});

test('a string is well-formed UTF-8 exactly if TextDecoder says so', async () => {
  const edges = [
    0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xe0, 0xed, 0xf0, 0xf4, 0xf5,
  ];
  const scanner = new JsonScanner(['/a']);
  await forSeeds(30_000, (dice) => {
    const bytes = Uint8Array.of(0x22, ...dice.list(4, () => dice.pick(edges)), 0x22);
    const isValid = scanner.scan(bytes) === undefined;
    if (isValid === (parsed(bytes) === NOT_JSON)) throw new Error(bytes.join());
  });
  expect(termOf('/a', '{"a":"\\ud83d\\ude00\\u00e9"}')).toEqual(termOf('/a', '{"a":"😀é"}'));
});

/** A JSON number, and its value × 10^40. */
function numberOf(dice: Dice): readonly [string, bigint] {
  const digits = (max: number) => dice.list(max, () => dice.pick([0, 0, 1, 9])).join('');
  const [sign, whole] = [dice.pick(['', '-']), BigInt(digits(dice.pick([2, 20])))];
  const [fraction, exponent] = [digits(3), dice.pick([0, 0, 1, -1, 2, 17, -17])];
  const plus = exponent < 0 ? '' : dice.pick(['', '+', '0']);
  const tail = exponent === 0 && dice.oneIn(2) ? '' : `${dice.pick(['e', 'E'])}${plus}${exponent}`;
  const scale = 10n ** BigInt(40 + exponent - fraction.length);
  const text = `${sign}${whole}${fraction && '.'}${fraction}${tail}`;
  return [text, BigInt(`${sign}${whole}${fraction}`) * scale];
}

test('terms are in the order of their fields, and numbers are exact', async () => {
  const reader = readerOf('number:/n', '/s', 'boolean:/b');
  await forSeeds(5_000, (dice) => {
    const shared = numberOf(dice);
    const [a, b] = [0, 1].map(() => {
      const [text, n] = dice.oneIn(2) ? shared : numberOf(dice);
      const s = dice.list(2, () => dice.pick(['\0', '\x01', 'a', '😀'])).join('');
      const is = dice.oneIn(2);
      const value = encodeUtf8(`{"b":${is},"s":${JSON.stringify(s)},"n":${text}}`);
      const term = firstTerm(reader, value) as Uint8Array;
      expect(reader.termOfTexts([text, s, String(is)])).toEqual(term);
      return { n, s: encodeUtf8(s), is, term };
    }) as [Fields, Fields];
    const order = Number(a.n - b.n) || compareBytes(a.s, b.s) || Number(a.is) - Number(b.is);
    expect(Math.sign(compareBytes(a.term, b.term))).toBe(Math.sign(order));
  });
});

interface Fields {
  readonly n: bigint;
  readonly s: Uint8Array;
  readonly is: boolean;
  readonly term: Uint8Array;
}

test('0, -0 and 0.0 have one term, and neighbours above 2^53 have two', () => {
  const terms = (...numbers: string[]) =>
    new Set(numbers.map((text) => String(termOf('number:/n', `{"n":${text}}`)))).size;
  expect(terms('0', '-0', '0.0', '-0e99999999')).toBe(1);
  expect(terms('9007199254740992', '9007199254740993')).toBe(2);
});

test.each([
  ['/a', '', /the value is not JSON \(at byte 0\)/],
  ['/a', '{"a":"x",}', /not JSON \(at byte 9\)/],
  ['/a', '['.repeat(300_000), /deeper than 64 levels/],
  ['/a', '{"a":"x","\\u0061":"y"}', /an indexed member twice/],
  ['/a/b', '{"a":{"b":"x"},"a":{}}', /an indexed member twice/],
  ['/a', '{"a":1}', /\/a has the type number, not string/],
  ['number:/a', '{"a":[1]}', /has the type array, not number/],
  ['/a', `{"a":"${'é'.repeat(129)}"}`, /longer than 256 bytes/],
  ['number:/a', '{"a":1e1000000}', /exponent beyond/],
])('bad input %# is refused with its cause', (field, json, why) => {
  expect(termOf(field, json)).toMatch(why);
});

test('a byte order mark, 64 levels and repeats of other members are accepted', () => {
  const deep = `${'['.repeat(63)}${']'.repeat(63)}`;
  const json = `\ufeff{"b":1,\r\n"b":${deep},"a":"x"}\r\n`;
  expect(termOf('/a', json)).toEqual(termOf('/a', '{"a":"x"}'));
  expect([termOf('/a', '{"a":null}'), termOf('/a', '5')]).toEqual([undefined, undefined]);
});

test.each([
  ['each:/a', '{"a":[ "b" , null,"a,]" ,"\\u0062"\n]}', ['a,]', 'b']],
  ['each:/a', '{"a":[ ]}', []],
  ['each:/*', '\ufeff ["x"] ', ['x']],
  ['each:number:/a/*/n/0', '{"a":[{"n":[1.0]},{},7,{"n":[-2,5]},{"n":[1]}]}', ['-2', '1']],
  ['each:boolean:/a', `{"a":[${'true,'.repeat(255)}false]}`, ['false', 'true']],
  ['nocase:each:/a', '{"a":["\\u00c4","ä","\ufeffA"]}', ['Ä', '\ufeffa']],
  ['/a/*', '{"a":{"*":"plain"}}', ['plain']],
])('the field %s has a term for each distinct value (%#)', (field, json, texts) => {
  const reader = readerOf(field);
  expect(reader.termsOf({ value: encodeUtf8(json), tags: [] }, UNKNOWN_REVISION)).toEqual(
    texts.map((text) => reader.termOfTexts([text])),
  );
});

test.each([
  ['/a has the type string, not array', 'each:/a', '{"a":"x"}'],
  ['an element of /a has the type array, not string', 'each:/a', '{"a":["x",["y"]]}'],
  ['more than 256 elements', 'each:number:/a', `{"a":[${'1,'.repeat(256)}1]}`],
  ['an indexed member twice', 'each:/a/*/b', '{"a":[{"b":"x","b":"y"}]}'],
  ['a lone surrogate', 'each:nocase:/a', '{"a":["\\ud83d"]}'],
  ['longer than 256 bytes', 'nocase:/a', `{"a":"${'Ⱥ'.repeat(100)}"}`],
])('a field with options refuses a value: %s', (why, field, json) => {
  expect(termOf(field, json)).toContain(why);
});
