import { buildSchema, getOperationAST, parse } from 'graphql';
import { coerceVariables } from './coerce-variables.ts';
import type { Variables } from './plan.ts';

const schema = buildSchema('input Put { text: String, ttl: Int = 1 } type Query { a: Int }');
const operation = getOperationAST(parse('query ($puts: [Put!]!, $n: Int = 2, $unset: Int) { a }'));
const coerce = (given: Variables) =>
  coerceVariables(schema, operation!.variableDefinitions!, given);
const LONG = '€'.repeat(20_000);

function messagesOf(given: Variables): readonly string[] {
  try {
    coerce(given);
    return [];
  } catch (error) {
    return (error as AggregateError).errors.map(({ message }: Error) => message);
  }
}

test('variables get their defaults, and required ones must be set', () => {
  expect(coerce({ puts: { text: 'a' } })).toEqual({ puts: [{ text: 'a', ttl: 1 }], n: 2 });
  expect(() => coerce({})).toThrow(AggregateError);
  expect(() => coerce({ puts: null })).toThrow(AggregateError);
});

test('variables get all their errors, with suggestions', () => {
  const suggesting = expect.stringContaining('Did you mean');
  expect(messagesOf({ puts: [{ txt: 'a', tl: 1 }] })).toEqual([suggesting, suggesting]);
});

test.each([
  ['a long text', { text: LONG }],
  ['a long name', { [LONG]: 1 }],
  ['many members', Object.fromEntries(Array.from({ length: 5_000 }, (_, n) => [`m${n}`, n]))],
])('the errors of variables with %s are few, and do not repeat them', (_content, members) => {
  const messages = messagesOf({ puts: [{ txt: 'a', ...members }] });
  expect(messages[0]).toMatch(/^Variable "\$puts" has invalid value at \[0\]: .* field "txt"/);
  expect(messages.length).toBeLessThanOrEqual(51);
  expect(Math.max(...messages.map(({ length }) => length))).toBeLessThan(500);
});
