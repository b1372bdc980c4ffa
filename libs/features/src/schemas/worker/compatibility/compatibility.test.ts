import { type Dice, forSeeds } from '@kvstore/testing';
import { compile } from '../compile.ts';
import { isObject, type Json, type JsonObject } from '../json.ts';
import { normalize } from '../normalize/normalize.ts';
import type { Compatibility } from '../task.ts';
import { checkCompatibility } from './compatibility.ts';

const compared = (previous: Json, next: Json, rule: Compatibility = 'backward') =>
  checkCompatibility(normalize(previous, 2), normalize(next, 2), rule);

const integer = { type: 'integer' };
const optional = (schema: Json) => ({ anyOf: [schema, { type: 'null' }] });
const literals = (...all: string[]) => ({
  anyOf: all.map((each) => ({ type: 'string', const: each })),
});
const tagged = (...tags: string[]) => ({
  oneOf: tags.map((tag) => ({ $ref: `#/$defs/${tag}` })),
  discriminator: { propertyName: 'tag' },
  $defs: Object.fromEntries(
    tags.map((tag) => [
      tag,
      { type: 'object', required: ['tag'], properties: { tag: { const: tag } } },
    ]),
  ),
});
const list = (value: Json) => ({
  type: 'object',
  properties: { next: optional({ $ref: '#' }), value },
});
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
  ['a type becomes optional', integer, optional(integer), 'backward'],
  [
    'a union becomes a list of types',
    optional(integer),
    { type: ['integer', 'null'] },
    'backward forward',
  ],
  ['a literal is added to a union', literals('a', 'b'), literals('c', 'b', 'a'), 'backward'],
  ['literals become an enum', literals('a', 'b'), { enum: ['a', 'b'] }, 'backward forward'],
  ['a tagged union grows', tagged('cat', 'dog'), tagged('ant', 'cat', 'dog'), 'backward'],
  [
    'oneOf gets a branch that overlaps',
    { oneOf: [integer] },
    { oneOf: [integer, { type: 'number' }] },
    '',
  ],
  [
    'a part moves into a definition',
    { not: integer },
    referring(integer, 'not'),
    'backward forward',
  ],
  ['a recursive member becomes optional', list(integer), list(optional(integer)), 'backward'],
  [
    'a part of allOf grows',
    { allOf: [integer, { maximum: 1 }] },
    { ...integer, maximum: 2 },
    'backward',
  ],
  [
    'a tuple grows and changes its draft',
    { items: [integer] },
    { prefixItems: [optional(integer)] },
    'backward',
  ],
  ['a pattern is removed', { pattern: 'a' }, {}, 'backward'],
  ['a step becomes finer', { multipleOf: 0.1 }, { multipleOf: 0.01 }, 'backward'],
  [
    'an integer bound is respelled',
    { ...integer, exclusiveMinimum: 0, maximum: 2.5 },
    { ...integer, minimum: 1, exclusiveMaximum: 3 },
    'backward forward',
  ],
  [
    'an integer bound moves',
    { ...integer, exclusiveMinimum: -0.5 },
    { ...integer, minimum: 1 },
    'forward',
  ],
  [
    'the bound of any number moves to the next integer',
    { exclusiveMinimum: 0 },
    { minimum: 1 },
    'forward',
  ],
  ['a bound becomes inclusive', { exclusiveMinimum: 0 }, { minimum: 0 }, 'backward'],
  [
    'an annotation changes below not',
    { not: { ...integer, 'x-a': 1 } },
    { not: integer },
    'backward forward',
  ],
])('%s', (_, previous, next, allowed) => {
  const rules = (['backward', 'forward', 'full', 'none'] as const).filter(
    (rule) => compared(previous, next, rule).loss === undefined,
  );
  expect(rules.join(' ')).toBe(`${allowed}${allowed.includes(' ') ? ' full' : ''} none`.trim());
});

test('a member that is dropped and comes back with another type passes with a warning', () => {
  expect(compared({ properties: { age: { type: 'string' } } }, {})).toEqual({ assumed: [] });
  expect(compared({}, age)).toEqual({
    assumed: [expect.stringMatching(/^At #\/properties\/age, .* stored values may not match/)],
  });
  expect(compared(closed, { ...closed, ...age })).toEqual({ assumed: [] });
});

test('a branch that has failed leaves nothing behind that counts as compared', () => {
  const branch = (maxItems: number) => ({ items: integer, maxItems });
  expect(compared({ type: 'array', maxItems: 1 }, { anyOf: [branch(1), branch(2)] }).loss).toMatch(
    /anyOf\/0\/items/,
  );
});

const SCALARS: readonly Json[] = [null, true, 0, 1, 1.5, 2, '', 'a', 'ab'];
const VALUES: readonly Json[] = [
  ...SCALARS,
  ...SCALARS.flatMap((each) => [[each], [each, 1], { a: each }, { b: each }, { a: each, b: 1 }]),
  ...SCALARS.flatMap((each) => [{ a: [each] }, [{ a: each }]]),
  [],
  {},
];

function randomSchema(random: Dice, levels: number): JsonObject {
  const pick = <T>(...values: readonly T[]): T => values[random.below(values.length)] as T;
  const inner = (): Json => (levels === 0 ? pick(true, false) : randomSchema(random, levels - 1));
  const part = (): Json => (random.below(5) === 0 ? { $ref: '#' } : inner());
  const keywords: readonly (() => JsonObject)[] = [
    () => ({
      type: pick<Json>('integer', 'number', 'object', 'null', ['array', 'string', 'object']),
    }),
    () =>
      pick<JsonObject>(
        { enum: [0, 'a'] },
        { enum: [0, 1.5, 'a', null] },
        { const: 0 },
        { multipleOf: pick(0.5, 2) },
      ),
    () => ({
      [pick('minimum', 'maximum', 'exclusiveMaximum', 'maxLength', 'minItems', 'maxItems')]:
        random.below(3),
    }),
    () => ({ required: pick([], ['a'], ['a', 'b']) }),
    () => ({
      [pick(
        'items',
        'additionalProperties',
        'propertyNames',
        'contains',
        'unevaluatedProperties',
        'unevaluatedItems',
      )]: part(),
    }),
    () => ({
      [pick('properties', 'properties', 'patternProperties')]: { [pick('a', 'b')]: part() },
    }),
    () => ({ [pick('anyOf', 'oneOf', 'allOf', 'prefixItems')]: [inner(), inner()] }),
    () => ({ [pick('not', 'if')]: inner(), [pick('then', 'else')]: inner() }),
  ];
  return { ...pick(...keywords)(), ...pick(...keywords)() };
}

/** Drops, adds and changes keywords at any depth, or wraps a subschema in a union. */
function changed(random: Dice, schema: Json): Json {
  if (random.below(8) === 0)
    return { [random.below(2) === 0 ? 'anyOf' : 'oneOf']: [randomSchema(random, 0), schema] };
  if (!isObject(schema)) return schema;
  const change = (each: Json | undefined): Json => changed(random, each as Json);
  const result = random.below(4) === 0 ? Object.entries(randomSchema(random, 1)) : [];
  for (const [keyword, value] of Object.entries(schema)) {
    if (random.below(6) === 0) continue;
    if (/Of$|^prefix/.test(keyword) && Array.isArray(value))
      result.unshift([keyword, value.map(change)]);
    else if (!isObject(value)) result.unshift([keyword, value]);
    else if (/^(patternP|p)roperties/.test(keyword)) {
      result.unshift([
        keyword,
        Object.fromEntries(Object.entries(value).map(([name, each]) => [name, change(each)])),
      ]);
    } else result.unshift([keyword, change(value)]);
  }
  return Object.fromEntries(result);
}

test('a change that passes without a warning refuses no value that was valid', async () => {
  let compatible = 0;
  await forSeeds(600, (random) => {
    const first = { ...randomSchema(random, 2), ...randomSchema(random, 1) };
    const second = changed(random, first);
    const [previous, next] = random.below(3) === 0 ? [second, first] : [first, second];
    const { loss, assumed } = compared(previous, next);
    if (loss !== undefined || assumed.length > 0) return;
    compatible += 1;
    const [before, after] = [compile(normalize(previous, 2), 2), compile(normalize(next, 2), 2)];
    const lost = VALUES.filter(
      (value) => before(value) === undefined && after(value) !== undefined,
    );
    expect({ previous, next, lost }).toEqual({ previous, next, lost: [] });
  });
  expect(compatible).toBeGreaterThan(100);
});
