import { parse } from 'yaml';
import { YamlText } from './yaml-text.ts';
import { yamlToJson } from './yaml-to-json.ts';

const refusal = (place: string, cause: string) => new Error(`${place}: ${cause}`);
const convert = (text: string, number?: number) =>
  yamlToJson(text, refusal, { number, remedy: 'choose' });

test.each([
  ['# nothing', ''],
  ['a: 1.10\r\n\r\n007: 9007199254740993', '{"a":1.10,\n\n"007":9007199254740993}'],
  ['- no\n- 2024-01-15\n- true\n-\n- "007"', '["no",\n"2024-01-15",\ntrue,\nnull,\n"007"]'],
  ['a: |\n  text\nb: [c: 1, {d: }]', '{"a":"text\\n",\n\n"b":[{"c":1},{}]}'],
  ['a:\nb: null\nc: ~\nd: ""\ne: {}', '{\n"b":null,\n"c":null,\n"d":"",\n"e":{}}'],
  ['db:\n  # host: a\nlog:\n  level:\nport: 1', '{\n\n\n\n"port":1}'],
  ['a: &a {x: 1}\nb: {<<: *a, x: }', '{"a":{"x":1},\n"b":{"x":1}}'],
  ['a: # none yet\nb:c:\nd:\n  #e: 1', '{}'],
  ['"host=b"', '"host=b"'],
  ['---\na: 1\n---\n# nothing\n', '\n{"a":1}'],
  ['a: &x\n  b: 1\nc: *x\nd: 2', '{"a":\n{"b":1},\n"c":{"b":1},\n"d":2}'],
  ['a:\n  <<:\n    b: 1\nc: 2', '{"a":\n{"b":1},\n\n"c":2}'],
  ['%YAML 1.1\n---\n[yes, 2024-01-15, <<]', '\n\n[true,"2024-01-15","<<"]'],
  ['a: Total:\u00a05 €\nb: -\u00a01', '{"a":"Total:\u00a05 €",\n"b":"-\u00a01"}'],
  ['[!!float 1, !!float "-2", !!int "3", !!timestamp 2024-01-15]', '[1,-2,3,"2024-01-15"]'],
  ['[+1.5, .50, -1.e3, 0o17, 0x20000000000001]', '[1.5,0.50,-1.0e3,15,9007199254740993]'],
  ['%YAML 1.1\n---\n[1_000, 0b11, 1:30]', '\n\n[1000,3,90]'],
  ['a: Prix\u00a05', '{"a":"Prix\u00a05"}'],
])('%j keeps its values and lines', (yaml, json) => {
  expect(convert(yaml)).toBe(json);
});

test.each([
  ['a: 1\na: 2', 'line 2: "a" is given twice'],
  ['a:\na: 2', 'line 2: "a" is given twice'],
  ['db: {host: a, port:5433}', 'a name here has no value'],
  ['db: {port: 5,432}', 'a name here has no value'],
  ['password: #abc', 'put it in quotes'],
  ['password: &abc', 'put it in quotes'],
  ['phone: +4930123456', 'put it in quotes'],
  [`wallet: 0x${'1'.repeat(40)}`, 'put it in quotes'],
  ['host=b\nport=2', 'line 1: this YAML is one text'],
  ['zip: 01234', 'put it in quotes'],
  ['%YAML 1.1\n---\nmode: 0755', 'put it in quotes'],
  ['a: !!float many', 'does not fit its tag'],
  ['a: .inf', 'put it in quotes'],
  ['glob: *.js', 'the alias "*.js" has no anchor'],
  ['a: &x [*x]', 'inside its own anchor'],
  ['<<: text', 'takes a mapping'],
  ['a: 1\n---\nb: 2', 'line 2: the second of 2 YAML documents begins here: choose'],
  ['a: !secret b', 'the tag "!secret" has no meaning in JSON: remove it'],
  ['a: !!binary YQ==', 'store the base64 text'],
  ['%YAML 1.1\n---\na: !!binary YQ==', 'store the base64 text'],
  ['%YAML 1.1\n---\na: !!omap\n  - b: 1', 'the tag "!!omap"'],
  ['%YAML 1.1\n---\na: !!set {b}', 'the tag "!!set"'],
  ['a: !!int many', 'does not fit its tag'],
  ['[a]: 1', 'a name must be plain text'],
  ['a:\n\tb: 1', 'line 2: this line is indented with a tab'],
  ['a: 1\nb: {{ .Values.b }}', 'line 2: this is a template'],
  ['{{- if .Values.on }}\na: 1\n{{- end }}', 'line 1: this is a template'],
  ['a: "{{ b }}"\n c: 1', 'check the indentation'],
  ['```yaml\na: 1\n```', 'line 1: this is a code fence'],
  ['a:\n  b:\u00a0c', 'line 2: this line has a no-break space'],
  ['a:\n\u00a0\u00a0b: c', 'line 2: this line has a no-break space'],
  ['a:\u00a01\nb: 2', 'line 1: this line has a no-break space'],
])('%j is refused', (yaml, message) => {
  expect(() => convert(yaml)).toThrow(message);
});

test.each([
  'default: &default {pool: 5, host: a}\ntest:\n  host: b\n  <<: *default\n  name: t',
  'a: &a {x: 1, y: 1}\nb: &b {<<: *a, y: 2, z: 2}\nc: {<<: [*a, *b]}\nd: {<<: [*b, *a]}',
  'a: &x 1\nb: *x\nc: &x [2, &y {z: 3}]\nd: [*x, *y]\n"<<": quoted',
  '%YAML 1.1\n---\na: &a {x: 1}\nb: {<<: *a}',
])('the aliases and merges of %j mean what they mean to the parser', (yaml) => {
  const expected: unknown = parse(yaml.replace('"<<"', 'other'), { merge: true });
  expect(JSON.parse(convert(yaml).replace('"<<"', '"other"'))).toEqual(expected);
});

test('aliases that stand for gigabytes are refused', () => {
  const levels = Array.from(
    { length: 12 },
    (_, n) => `l${n + 1}: &l${n + 1} [${`*l${n},`.repeat(9)}]`,
  );
  expect(() => convert(['l0: &l0 lol', ...levels].join('\n'))).toThrow('aliases stand for more');
});

test('a chosen document keeps its lines, and the faults of others do not count', () => {
  const text = '# empty\n---\na: !secret 1\n---\nb: 2\n---\n';
  expect(convert(text, 2)).toBe('\n\n\n\n{"b":2}');
  expect(() => convert(text, 3)).toThrow('there is no document 3: this YAML has 2');
});

test('a text that the memory cannot hold is refused before it is parsed', () => {
  const yaml = new YamlText('- a\n'.repeat(10_000), refusal);
  expect(() => yaml.documents(10e6)).toThrow(/takes about 21 MB .* may use 8 MB: split it/);
});
