import { forSeeds } from '@kvstore/testing';
import { z } from 'zod';
import { compileStored, type Validate } from './compile.ts';
import type { Json } from './json.ts';
import { vet } from './vet.ts';

const DRAFT_7 = { $schema: 'http://json-schema.org/draft-07/schema#' };
const json = (text: string) => JSON.parse(text) as Json;
const vetted = (schema: unknown) => vet({ schema: JSON.stringify(schema) });

function compiled(schema: unknown): Validate {
  const result = vetted(schema);
  if (result.kind !== 'accepted') throw new Error(result.why);
  return compileStored(result).validate;
}

/** Each subset of these anchors is a distinct dynamic scope. */
const anchors = Array.from({ length: 20 }, (_, n) => `a${n}`);
const toAnchors = anchors.map(($ref) => ({ $ref }));
const scopes = Object.fromEntries(
  anchors.map(($id) => [$id, { $id, $dynamicAnchor: $id, prefixItems: toAnchors }]),
);

const doubling = Object.fromEntries(
  Array.from({ length: 40 }, (_, n) => {
    const next = n === 39 ? {} : { $ref: `#/$defs/d${n + 1}` };
    return [`d${n}`, { allOf: [next, { ...next }] }];
  }),
);

test.each<[string, Json, RegExp]>([
  [
    'a remote reference',
    { items: { $ref: 'https://example.com/a.json' } },
    /#\/items.*not fetched/,
  ],
  ['a POSIX class', { pattern: '[[:alpha:]]' }, /JavaScript syntax/],
  ['a bare script name', { pattern: '\\p{Greek}' }, /Script=Greek/],
  ['an empty tuple', { prefixItems: [] }, /"maxItems": 0/],
  ['a reference to nothing', { $ref: '#/$defs/a' }, /not a pointer to a part/],
  ['a reference to itself', { $ref: '#' }, /cycle/],
  [
    'a cycle',
    {
      items: { $ref: '#/$defs/a' },
      $defs: { a: { not: { $ref: '#/$defs/b' } }, b: { $ref: '#/$defs/a' } },
    },
    /cycle/,
  ],
  ['a cycle in an annotation', { $ref: '#/default', default: { $ref: '#/default' } }, /cycle/],
  ['references that double', { $ref: '#/$defs/d0', $defs: doubling }, /more than 10000/],
  ['a cycle of dynamic references', { $dynamicAnchor: 'a', $dynamicRef: '#a' }, /cycle/],
  ['dynamic scopes that multiply', { $ref: 'a0', $defs: scopes }, /more than 50000/],
  [
    'an ambiguous $id',
    { $ref: 'a', $defs: { a: { $id: 'a' }, b: { $id: 'a', type: 'null' } } },
    /same \$id/,
  ],
  ['$async', { $async: true, type: 'string' }, /\$async/],
  ['another draft', { $schema: 'http://json-schema.org/draft-04/schema#' }, /\$schema must be/],
  ['a misspelt keyword', { items: { max_length: 1 } }, /"max_length" at #\/items: write maxLength/],
  ['swapped letters', { tpye: 'null' }, /write type/],
  ['a keyword of a later draft', { ...DRAFT_7, prefixItems: [{}] }, /draft 7 does not support it/],
  ['a mistake in a tuple', { items: [{ minContains: -1 }] }, /items\/0\/minContains must be/],
  ['an unknown type', { type: 'text' }, /\/type must be/],
  ['a broken pattern', { pattern: '(' }, /Invalid regular expression/],
  ['a POSIX class', { pattern: '[[:alpha:]]' }, /Invalid regular expression/],
  [
    'a quantifier that languages read differently',
    { pattern: 'a{,2}' },
    /Invalid regular expression/,
  ],
  ['an enum that is not a list', { enum: 1 }, /enum must be array/],
  ['a list', [], /must be an object/],
])('a schema with %s is refused', (_, schema, says) => {
  expect(vetted(schema)).toEqual({ kind: 'invalid', why: expect.stringMatching(says) as string });
});

test.each<[Json, Json, Json, string]>([
  [{ type: 'array', items: { $ref: '#' } }, [[[]]], [[], [1]], '/1/0 must be array'],
  [{ required: ['constructor'] }, { constructor: 1 }, {}, '/constructor is required'],
  [{ additionalProperties: false }, {}, { 'a/b~': 1 }, '/a~1b~0 is not allowed'],
  [{ properties: { $ref: { enum: [1, 'a'] } } }, {}, { $ref: 2 }, '/$ref must be one of [1,"a"]'],
  [
    { const: { a: 1, b: [0] } },
    { b: [-0], a: 1 },
    { valueOf: 1 },
    'the value must be one of [{"a":1,"b":[0]}]',
  ],
  [
    { uniqueItems: true },
    [{ valueOf: 1 }, { valueOf: 2 }, 1, '1'],
    [{ constructor: {} }, { constructor: {} }],
    'the value must have unique items, but 0 and 1 are equal',
  ],
  [
    { items: { type: 'string' }, uniqueItems: true },
    ['__proto__'],
    ['__proto__', '__proto__'],
    'the value must have unique items, but 0 and 1 are equal',
  ],
  [
    { anyOf: [{ properties: { a: {} } }, { properties: { b: {} } }], unevaluatedProperties: false },
    { b: 1 },
    { constructor: 1 },
    '/constructor is not allowed',
  ],
  [{ multipleOf: 0.01 }, 19.99, 19.991, 'the value must be multiple of 0.01'],
  [
    { format: 'email' },
    'a@example.com',
    'jörg@müller.de',
    'the value must match format "email" (it allows only ASCII; for other addresses, use a pattern)',
  ],
  [
    { anyOf: [{ type: 'null' }, { type: 'string' }] },
    null,
    1,
    'the value must match a schema in anyOf',
  ],
  [
    { $schema: 'http://json-schema.org/draft-07/schema#', items: [{ type: 'null' }] },
    [null, 1],
    [1],
    '/0 must be null',
  ],
  [{ multipleOf: 86_400_000 }, 172_800_000, 1, 'the value must be multiple of 86400000'],
  [{ multipleOf: 0.01 }, 9_999_999.79, 1e-12, 'the value must be multiple of 0.01'],
  [{ multipleOf: 1024 }, 2 ** 60, 2 ** 60 + 256, 'the value must be multiple of 1024'],
  [{ multipleOf: 0.3 }, 3e307, 1e308, 'the value must be multiple of 0.3'],
  [{ required: [''] }, { '': 1 }, {}, '/ is required'],
  [{ dependencies: { a: ['b'] } }, { b: 1 }, { a: 1 }, '/b is required'],
  [{ type: 'string', nullable: true }, null, 1, 'the value must be string,null'],
  [
    { items: { contains: { const: 1 } } },
    [[1]],
    [[1], []],
    '/1 must contain at least 1 valid item(s)',
  ],
  [
    json('{"properties":{"__proto__":{"type":"null"}},"additionalProperties":false}'),
    json('{"__proto__":null}'),
    json('{"__proto__":1}'),
    '/__proto__ must be null',
  ],
  [{ contains: { const: 1 }, unevaluatedItems: false }, [1, 1], [1, 2], '/1 is not allowed'],
  [
    {
      items: {
        if: { properties: { a: { const: 1 } } },
        unevaluatedProperties: { required: ['b'] },
      },
    },
    [{ a: 1 }],
    [{ a: {} }],
    '/0/a/b is required',
  ],
  [
    { items: [{ type: 'null' }], additionalItems: false },
    [null],
    [null, 1],
    'the value must NOT have more than 1 items',
  ],
  [
    {
      items: ['left', 'right'].map((title) => ({
        title,
        $id: 'T0',
        type: 'array',
        items: { $ref: 'T0' },
      })),
    },
    [[[]], []],
    [[], [1]],
    '/1/0 must be array',
  ],
  [{ $ref: '#a', $defs: { b: { $anchor: 'a', type: 'null' } } }, null, 1, 'the value must be null'],
  [
    {
      $ref: 'list',
      $defs: {
        item: { $dynamicAnchor: 'T', type: 'null' },
        list: {
          $id: 'list',
          items: { $dynamicRef: '#T' },
          $defs: { any: { $dynamicAnchor: 'T' } },
        },
      },
    },
    [null],
    [1],
    '/0 must be null',
  ],
  [{ $ref: DRAFT_7.$schema }, { title: '' }, { title: 1 }, '/title must be string'],
  [
    { format: 'uuid4' },
    '123e4567-e89b-42d3-a456-426614174000',
    '123e4567-e89b-12d3-a456-426614174000',
    'the value must match format "uuid4"',
  ],
])('%j accepts %j and refuses %j', (schema, good, bad, detail) => {
  const validate = compiled(schema);
  expect([validate(good), validate(bad)?.detail]).toEqual([undefined, detail]);
});

test.each([
  [String.raw`^\d\-\p{L}$`, '1-é', '1-p{L}'],
  [String.raw`^[\w-.\@]+$`, 'a-.@', ','],
  [String.raw`^[a\-c]\_$`, '-_', 'b_'],
  [String.raw`(?i)\A(?P<name>x)\Z`, 'X', 'AxZ'],
  [String.raw`^{a{2}}\\-$`, '{aa}\\-', '{a}\\-'],
])('the pattern %s matches %s and not %s', (pattern, good, bad) => {
  const validate = compiled({ pattern });
  expect([validate(good), validate(bad)?.pointer]).toEqual([undefined, '']);
});

test('multipleOf agrees with integer arithmetic at every scale', () =>
  forSeeds(50, (random) => {
    const [unit, exponent] = [2 + random.below(9_999), random.below(30) - 29];
    const scaled = (units: number): number => Number(`${units}e${exponent}`);
    const { validate } = compileStored({ schema: `{"multipleOf":${scaled(unit)}}`, dialect: 1 });
    const multiple = unit * random.below(1e9);
    const passing = [-1, 0, 1].filter((off) => validate(scaled(multiple + off)) === undefined);
    expect(passing).toEqual([0]);
  }));

test('unevaluatedProperties does not double the work with each level of a value', () => {
  const validate = compiled({
    anyOf: [{ properties: { a: { $ref: '#' } } }],
    unevaluatedProperties: false,
  });
  let reads = 0;
  let value: Json = {
    get a() {
      return ++reads;
    },
  };
  for (let level = 0; level < 16; level++) value = { a: value };
  expect(validate(value)).toBeUndefined();
  expect(reads).toBeLessThan(200);
});

test.each<[Json, ...string[]]>([
  [{ title: 'a', format: 'email', multipleOf: 2, items: { $ref: '#' } }],
  [{ contentEncoding: 'base64' }, 'the keyword "contentEncoding", at #'],
  [{ 'x-unit': 's', items: { 'x-unit': 's' } }, 'the keyword "x-unit", at #, #/items'],
  [
    { discriminator: {}, format: 'ulid' },
    'the keyword "discriminator", at #',
    'the format "ulid", at #',
  ],
  [{ if: { type: 'null' } }, 'if without then or else, at #'],
  [{ else: false }, 'else without if, at #'],
  [{ format: 'uuid4' }],
  [{ pattern: '\\-' }],
  [{ items: [] }],
  [{ items: { $id: 'a', items: { $ref: '#' } } }],
])('the unenforced keywords of %j are reported', (schema, ...ignored) => {
  const warnings = ignored.map((what) => `Not enforced: ${what}.`);
  expect(vetted(schema)).toMatchObject({ dialect: 2, warnings });
});

test('keywords beside a $ref of draft 7 are ignored, except in a schema that 0.2.0 has stored', () => {
  const schema = { ...DRAFT_7, $ref: '#/definitions/a', maximum: 1, definitions: { a: {} } };
  expect(vetted(schema)).toMatchObject({
    warnings: ['Not enforced: maximum beside $ref in draft 7, at #.'],
  });
  expect(compiled(schema)(2)).toBeUndefined();
  const previous = { schema: JSON.stringify(schema), dialect: 1, compatibility: 'full' } as const;
  expect(compileStored(previous).validate(2)?.detail).toBe('the value must be <= 1');
  expect(vet({ schema: previous.schema, previous })).toMatchObject({ dialect: 1, warnings: [] });
});

test.each(['draft-2020-12', 'draft-7'] as const)(
  'what zod writes as %s accepts what zod does',
  (target) => {
    const tree: z.ZodType = z.lazy(() => z.array(tree));
    const values: Json[] = [
      'a-b',
      'A',
      '01ARZ3NDEKTSV4RRFFQ69G5FAV',
      '10.0.0.0/8',
      ['a', 1],
      [[]],
      null,
    ];
    for (const type of [
      z.string().startsWith('a-'),
      z.ulid(),
      z.cidrv4(),
      z.tuple([z.string(), z.int()]),
      tree,
    ]) {
      const validate = compiled(z.toJSONSchema(type, { target }));
      expect(values.filter((each) => validate(each) === undefined)).toEqual(
        values.filter((each) => type.safeParse(each).success),
      );
    }
  },
);

test.each([
  ['date-time', '2026-12-27T12:00:00', 'iso-date-time'],
  ['time', '12:00:00', 'iso-time'],
  ['uri', 'https://example.org/Köln', 'percent-encode'],
])('the format %s refuses %s with a remedy', (format, value, remedy) => {
  expect(compiled({ format })(value)?.detail).toContain(remedy);
});
