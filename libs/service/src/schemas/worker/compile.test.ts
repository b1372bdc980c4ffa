import { compile, compileNew } from './compile.ts';
import type { Json } from './json.ts';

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
  ['a reference to nothing', { $ref: '#/$defs/a' }, /not a pointer to a part/],
  ['a reference to itself', { $ref: '#' }, /cycle/],
  ['a cycle', { $defs: { a: { not: { $ref: '#/$defs/b' } }, b: { $ref: '#/$defs/a' } } }, /cycle/],
  ['a cycle in an annotation', { $ref: '#/default', default: { $ref: '#/default' } }, /cycle/],
  ['references that double', { $ref: '#/$defs/d0', $defs: doubling }, /more than 10000/],
  ['an inner $id', { items: { $id: 'a' } }, /\$id at #\/items/],
  ['$async', { $async: true, type: 'string' }, /\$async/],
  ['another draft', { $schema: 'http://json-schema.org/draft-04/schema#' }, /\$schema must be/],
  ['an unknown format', { format: 'mail' }, /unknown format "mail"/],
  ['an unknown type', { type: 'text' }, /\/type must be/],
  ['a broken pattern', { pattern: '(' }, /Invalid regular expression/],
  ['__proto__', JSON.parse('{"properties":{"__proto__":{}}}') as Json, /__proto__ has a name/],
  ['an enum that is not a list', { enum: 1 }, /enum must be array/],
  ['a list', [], /must be an object/],
])('a schema with %s is refused', (_, schema, says) => {
  expect(compileNew(schema)).toMatch(says);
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
    '/constructor has a name that cannot be validated beside unevaluatedProperties',
  ],
  [{ multipleOf: 0.01 }, 19.99, 19.991, 'the value must be multiple of 0.01'],
  [{ format: 'email' }, 'a@example.com', 'a', 'the value must match format "email"'],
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
])('%j accepts %j and refuses %j', (schema, good, bad, detail) => {
  expect(compileNew(schema)).toBeUndefined();
  const validate = compile(schema);
  expect([validate(good), validate(bad)?.detail]).toEqual([undefined, detail]);
});
