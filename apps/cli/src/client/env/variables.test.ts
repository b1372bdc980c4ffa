import { Entry } from '@kvstore/client';
import { variablesOf } from './variables.ts';

const entry = (key: string, value = key) => new Entry({ key, value });

test('variables are named by what follows the prefix', async () => {
  const keys = [
    'app/',
    'app/db/',
    'app/db/url',
    'app/log-level',
    'app/a.b',
    'app//x',
    'app/2nd',
    'app/é',
  ];
  expect(await variablesOf({ prefix: 'app/', entries: keys.map((key) => entry(key)) })).toEqual({
    DB_URL: 'app/db/url',
    LOG_LEVEL: 'app/log-level',
    A_B: 'app/a.b',
    X: 'app//x',
    _2ND: 'app/2nd',
    _: 'app/é',
  });
});

test('two keys with the same variable name, and data that a variable cannot hold, are errors', async () => {
  await expect(variablesOf({ prefix: '', entries: [entry('a-b'), entry('a/b')] })).rejects.toThrow(
    'a-b and a/b would both be the variable A_B',
  );
  await expect(variablesOf({ prefix: '', entries: [entry('a', 'x\0')] })).rejects.toThrow(
    'a is binary',
  );
  const bytes = new Entry({ key: 'a', value: '/w==', encoding: 'base64' });
  await expect(variablesOf({ prefix: '', entries: [bytes] })).rejects.toThrow('a is binary');
});

test('a JSON string gives its text, and any other value is given as it is stored', async () => {
  const variableOf = async (value: string, content_type = 'application/json') =>
    (await variablesOf({ prefix: '', entries: [new Entry({ key: 'a', value, content_type })] }))[
      'A'
    ];
  expect(await variableOf('\ufeff"a \\"b\\"\\n"\n')).toBe('a "b"\n');
  expect(await variableOf('"a"', 'application/ld+json; charset=utf-8')).toBe('a');
  expect(await variableOf('"a"', 'text/plain')).toBe('"a"');
  for (const value of ['9007199254740993', '["a"]', '"open'])
    expect(await variableOf(value)).toBe(value);
  for (const value of ['"\\u0000"', '"\\ud800"'])
    await expect(variableOf(value)).rejects.toThrow('a is binary');
});

test('a key that gives no name is refused', async () => {
  await expect(variablesOf({ prefix: 'app/', entries: [entry('app/-')] })).rejects.toThrow(
    'app/- gives no name',
  );
});

test('only a key in capitals replaces a variable of the system', async () => {
  const variables = (key: string) => variablesOf({ prefix: 'app/', entries: [entry(key)] });
  await expect(variables('app/path')).rejects.toThrow('If that is meant, name it app/PATH');
  await expect(variables('app/Home')).rejects.toThrow('would replace HOME');
  expect(await variables('app/PATH')).toEqual({ PATH: 'app/PATH' });
});
