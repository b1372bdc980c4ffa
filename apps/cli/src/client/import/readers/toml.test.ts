import { forSeeds } from '@kvstore/testing';
import { parse } from 'smol-toml';
import { Unreadable } from '../imported.ts';
import { TOML_CHARS_MAX, tomlMembers } from './toml.ts';

const read = (text: string, separator?: string) =>
  Array.from(tomlMembers(text, separator), ({ line, name, source }) => `${line} ${name} ${source}`);

test.each([
  ['9_007_199_254_740_993', '9007199254740993'],
  ['0xffffffffffffffff', '18446744073709551615'],
  ['[+1, 0o10, 0b11]', '[1,8,3]'],
  ['[3.10, +1_0.0e-0_1, -0.0]', '[3.10,10.0e-01,-0.0]'],
  ['1979-05-27 07:32:00.123456789-08:00', '"1979-05-27 07:32:00.123456789-08:00"'],
  ['[1979-05-27, 07:32]', '["1979-05-27","07:32"]'],
  ['{ __proto__.b = true }', '{"__proto__":{"b":true}}'],
])('%s keeps its value', (toml, json) => {
  expect(read(`a = ${toml}`)).toEqual([`1 a ${json}`]);
});

test('flattening names each value by its path, with its line', () => {
  const toml = '[a.b]\nc = 1\n[[list]]\n[list.x]\n[[list]]\n[a]\nd.e = {}\n';
  expect(read(toml, '/')).toEqual(['2 a/b/c 1', '7 a/d/e {}', '3 list [{"x":{}},{}]']);
});

test.each([
  ['a = 1\na = 2', 'line 2: this is not valid TOML (Defining a key multiple times'],
  ['a = 2023-02-30', 'invalid date'],
  ['\na = -inf', 'line 2: JSON cannot hold "-inf"'],
  ['a = "C:\\dir"', 'double its backslashes'],
  ['a =\u00a01', 'no-break space'],
  ['```toml\na = 1\n```', 'code fence'],
  ['a = 1\nb = """\r"""', 'line 2: this line ends with CR alone'],
])('%j is refused', (toml, message) => {
  expect(() => read(toml)).toThrow(message);
});

test('a text that is too large or too deep is refused', () => {
  expect(() => read('#'.repeat(TOML_CHARS_MAX + 1))).toThrow('at most 1048576 characters');
  expect(() => read(`a${'.a'.repeat(101)} = 1`)).toThrow('at most 100 levels');
  expect(() => read(`a = "${'x'.repeat(1_000_000)}"`)).toThrow('a string of over');
});

const SAMPLE = `title = "a\\t\\u00e9" # note
n.big = 0x1f
n."x.y" = [1_000, -2.5e3, { a.b = true }, '''
c''']
[t.u]
s = """a \\
  b"""
[[list]]
[list.in]
k = 'v'
[[list]]
[[list.of]]
[t]
`;
const TOKENS = [...Array.from('[]{}"\'\\.,=#\n _-0e'), '[[list]]\n', '[t]\n', 'n.', '"""'];

test('a mutated file is read as smol-toml reads it, or refused', async () => {
  const tokens = TOKENS.map((token) => Buffer.from(token));
  let readCount = 0;
  await forSeeds(1_000, (dice) => {
    const toml = dice.mutated(Buffer.from(SAMPLE), tokens).toString();
    let members;
    try {
      members = [...tomlMembers(toml, undefined)];
    } catch (error) {
      if (error instanceof Unreadable) return;
      throw error;
    }
    const json = members.map(({ name, source }) => `${JSON.stringify(name)}:${source}`);
    expect(JSON.parse(`{${json.join()}}`)).toEqual(parse(toml));
    readCount++;
  });
  expect(readCount).toBeGreaterThan(100);
});
