import { compileStored } from './compile.ts';
import { readJson } from './json.ts';
import type { SchemaSource } from './task.ts';
import { vet } from './vet.ts';

/** Both integers round to the same double. */
const [EVEN, ODD] = ['9007199254740992', '9007199254740993'];

function stored(schema: string, previous?: SchemaSource): SchemaSource {
  const result = vet({ schema, previous: previous && { ...previous, compatibility: 'backward' } });
  if (result.kind !== 'accepted') throw new Error(result.why);
  return result;
}

function matches(schema: SchemaSource, value: string): boolean {
  const read = readJson(Buffer.from(value), 'the value');
  return 'json' in read && compileStored(schema).validate(read.json) === undefined;
}

test.each([
  [`{"type":"integer","maximum":${EVEN}}`, EVEN, ODD],
  [`{"type":"integer","minimum":${ODD},"maxLength":${ODD}}`, `${ODD}.0`, EVEN],
  [`{"items":{"exclusiveMaximum":-${EVEN}}}`, `[-${ODD}]`, `[-${EVEN}]`],
  [`{"const":{"a":[${ODD},1.0]}}`, `{"a":[${ODD},1]}`, `{"a":[${EVEN},1]}`],
  [`{"unevaluatedProperties":{"enum":[${ODD}]}}`, `{"1":${ODD}}`, `{"1":${EVEN}}`],
  [`{"const":${ODD}}`, ODD, `{"rawJSON":"${ODD}"}`],
  [`{"multipleOf":${ODD}}`, ODD, EVEN],
  ['{"maximum":9223372036854775807}', '9223372036854775807', '9223372036854775808'],
  ['{"multipleOf":2}', EVEN, ODD],
  ['{"uniqueItems":true}', `[${EVEN},${ODD}]`, `[1e22,1${'0'.repeat(22)}]`],
])('%s accepts %s and refuses %s', (text, good, bad) => {
  const schema = stored(text);
  expect([matches(schema, good), matches(schema, bad)]).toEqual([true, false]);
});

test('versions are compared by all digits', () => {
  const wider = stored(`{"maximum":${ODD}}`, stored(`{"maximum":${EVEN}}`));
  expect(() => stored(`{"maximum":${EVEN}}`, wider)).toThrow('stricter maximum');
});

test('a schema that was stored rounded accepts the same values, and can be set again', () => {
  const previous = { schema: `{"const":${EVEN}}`, dialect: 1 } as const;
  expect(matches(previous, ODD)).toBe(true);
  expect(stored(`{"const":${ODD}}`, previous).schema).toContain(ODD);
});
