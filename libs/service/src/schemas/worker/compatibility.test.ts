import { type Dice, forSeeds } from '@kvstore/testing';
import { incompatibility } from './compatibility.ts';
import { compile } from './compile.ts';
import type { Json, JsonObject } from './json.ts';

const closed = { additionalProperties: false };
const age = { properties: { age: { type: 'integer' } } };
const referring = (a: Json, keyword = 'items') => ({
  [keyword]: { $ref: '#/$defs/a' },
  $defs: { a },
});

test.each<[string, Json, Json, string]>([
  ['an optional property is added', {}, age, 'backward forward'],
  ['it is added to a closed object', closed, { ...closed, ...age }, 'backward'],
  ['a property becomes required', age, { ...age, required: ['age'] }, 'forward'],
  [
    'a required property gets a type',
    { required: ['age'] },
    { ...age, required: ['age'] },
    'forward',
  ],
  ['integer becomes number', { type: 'integer' }, { type: 'number' }, 'backward'],
  ['the type changes', { type: 'string' }, { type: 'number' }, ''],
  ['a choice is added', { const: 1 }, { enum: [1, 2] }, 'backward'],
  ['choices become their type', { enum: [1, 2] }, { type: 'integer' }, 'backward'],
  ['a bound is added', {}, { maxLength: 3 }, 'forward'],
  ['the description changes', { description: 'a' }, { description: 'b' }, 'backward forward'],
  ['the pattern changes', { pattern: 'a' }, { pattern: 'a|b' }, ''],
  ['a definition grows', referring({ maximum: 1 }), referring({ maximum: 2 }), 'backward'],
  ['it grows below not', referring({ maximum: 1 }, 'not'), referring({ maximum: 2 }, 'not'), ''],
  ['a tree grows', { items: { $ref: '#' }, maxItems: 1 }, { items: { $ref: '#' } }, 'backward'],
])('%s', (_, previous, next, allowed) => {
  const rules = (['backward', 'forward', 'full', 'none'] as const).filter(
    (rule) => incompatibility(previous, next, rule) === undefined,
  );
  expect(rules.join(' ')).toBe(`${allowed}${allowed.includes(' ') ? ' full' : ''} none`.trim());
});

const SCALARS: readonly Json[] = [null, true, 0, 1, 1.5, 2, '', 'a', 'ab'];
const VALUES: readonly Json[] = [
  ...SCALARS,
  ...SCALARS.flatMap((each) => [[each], [each, 1], { a: each }, { b: each }, { a: each, b: 1 }]),
  ...SCALARS.flatMap((each) => [{ a: [each] }, [{ a: each }]]),
  ...[[], {}],
];

/** Each has the property `a`, so no change adds an optional one. */
function randomSchema(random: Dice, levels: number, from: JsonObject = {}): JsonObject {
  const pick = <T>(...values: readonly T[]): T => values[random.below(values.length)] as T;
  const inner = (): Json => (levels === 0 ? pick(true, false) : randomSchema(random, levels - 1));
  const changes: readonly (() => JsonObject)[] = [
    () => ({ type: pick<Json>('integer', 'number', 'object', ['array', 'string', 'object']) }),
    () => pick({ enum: [0, 'a'] }, { enum: [0, 1, 'a'] }, { const: 0 }),
    () => ({ [pick('minimum', 'exclusiveMaximum', 'maxLength', 'minItems')]: random.below(3) }),
    () => ({ required: pick([], ['a'], ['a', 'b']) }),
    () => ({ [pick('items', 'additionalProperties', 'not', 'unevaluatedProperties')]: inner() }),
    () => ({ properties: { a: inner() } }),
  ];
  const kept = Object.entries(from).filter(() => random.below(5) > 0);
  return { properties: { a: true }, ...Object.fromEntries(kept), ...pick(...changes)() };
}

test('a change that is backward compatible refuses no value that was valid', async () => {
  let compatible = 0;
  await forSeeds(300, (random) => {
    const previous = randomSchema(random, 1, randomSchema(random, 1, randomSchema(random, 1)));
    const next = randomSchema(random, 1, previous);
    if (incompatibility(previous, next, 'backward') !== undefined) return;
    compatible += 1;
    const [before, after] = [compile(previous), compile(next)];
    const lost = VALUES.filter(
      (value) => before(value) === undefined && after(value) !== undefined,
    );
    expect({ previous, next, lost }).toEqual({ previous, next, lost: [] });
  });
  expect(compatible).toBeGreaterThan(30);
});
