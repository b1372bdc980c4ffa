import { type Format, ImportFile } from './formats.ts';

type Written = readonly [key: string, value: string, ...more: unknown[]];

/** `size` is the size of the chunks in which the file is read. */
async function read(
  file: string | Uint8Array,
  size = 7,
  format?: Format,
  envHash?: 'text' | 'comment',
) {
  const bytes = Buffer.from(file);
  const pieces = async function* () {
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
  };
  const found: Written[] = [];
  const records = new ImportFile(pieces(), {
    format,
    envHash,
    warn: () => undefined,
  }).records();
  for await (const { place: _, key, value, ...more } of records) {
    found.push([key, Buffer.from(value).toString('latin1'), ...Object.values(more)]);
  }
  return found;
}

const LINES = '{"key":"a/é","value":"1"}\n{"key":"b","value":"/w==","encoding":"base64"}\n';
const TEXT = 'text/plain';
const ENTRIES = [
  ['a/é', '1'],
  ['b', 'ÿ'],
];

test('the line format of kvstore export', async () => {
  expect(await read(LINES)).toEqual([
    ['a/é', '1', TEXT],
    ['b', 'ÿ'],
  ]);
  const whole = {
    key: 'k',
    value: 'v',
    content_type: 'text/css',
    content_encoding: 'gzip',
    tags: { t: 'x' },
    ttl_seconds: 9,
  };
  expect(await read(JSON.stringify(whole))).toEqual([
    ['k', 'v', 'text/css', 'gzip', { t: 'x' }, 9_000],
  ]);
  expect(await read('{"key":"a","value":"","ttl_seconds":0,"tags":null}')).toEqual([
    ['a', '', TEXT],
  ]);
  expect(await read('{"key":"a","value":"","ttl_seconds":1.005}')).toEqual([
    ['a', '', TEXT, 1_005],
  ]);
});

const SAVED: Readonly<Record<string, (text: string) => Buffer>> = {
  'with CRLF': (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
  'with a UTF-8 mark': (text) => Buffer.from(`\uFEFF${text}`),
  'as UTF-16': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'as UTF-16, high byte first': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  'with empty lines': (text) => Buffer.from(`\n${text.replaceAll('\n', '\n\n')} \n\t\n`),
  'without a last line break': (text) => Buffer.from(text.trimEnd()),
};
const DOCUMENTS: Readonly<Record<string, string>> = {
  consul: `[\n\t{\n\t\t"key": "a/é",\n\t\t"flags": 0,\n\t\t"value": "MQ=="\n\t},
    {"key": "b", "flags": 0, "value": "/w=="}]\n`,
  etcd: '{"header":{"revision":3},"kvs":[{"key":"YS/DqQ==","value":"MQ=="},{"key":"Yg==","value":"/w=="}],"count":2}\n',
  export: LINES,
  'export through jq': LINES.replaceAll(',', ',\n  '),
  'export through jq --slurp': `[${LINES.replace('\n', ',\n')}]`,
};

describe.each(Object.entries(SAVED))('a file that was saved %s', (_name, save) => {
  test.each(Object.entries(DOCUMENTS))('yields the same entries: %s', async (_form, text) => {
    for (const size of [1, 7, 1_000]) {
      const found = await read(save(text), size);
      expect(found.map(([key, value]) => [key, value])).toEqual(ENTRIES);
    }
  });
});

test('an object of keys', async () => {
  const text = '{\n  "bar": "test",\n  "n": 5,\n  "list": [1, "a"]\n}';
  expect(await read(text)).toEqual([
    ['bar', 'test', 'text/plain'],
    ['n', '5', 'application/json'],
    ['list', '[1,"a"]', 'application/json'],
  ]);
  expect(await read('{"bar": "test"}')).toEqual([['bar', 'test', 'text/plain']]);
  expect(await read('{}')).toEqual([]);
});

test('JSON in an object of keys is stored as it is written', async () => {
  const text = '{"id":1234567890123456789, "a": {"n": [1.10, 1e400, -0], "s": " \\" \\\\" }}';
  for (const size of [1, 3, 1_000]) {
    expect(await read(text, size)).toEqual([
      ['id', '1234567890123456789', 'application/json'],
      ['a', '{"n":[1.10,1e400,-0],"s":" \\" \\\\"}', 'application/json'],
    ]);
  }
});

test.each([
  ['{"host":"db","key":"s3cr3t"}', undefined, ['host', 'key']],
  ['{"header":{"revision":1},"title":"x"}', undefined, ['header', 'title']],
  ['{"key":"a","value":"1"}', 'object', ['key', 'value']],
  ['{"kvs":[]}', 'object', ['kvs']],
  ['{\n"key":"a",\n"value":"1"}', 'export', ['a']],
  ['[{"key":"a","value":"MQ=="}]', 'consul', ['a']],
  ['{"kvs":[{"key":"YQ=="}]}', 'etcd', ['a']],
  ['a: 1', 'env', ['a']],
  ['', undefined, []],
  ['\uFEFF\r\n', undefined, []],
] as const)('%j with the format %s has the keys %j', async (file, format, keys) => {
  expect((await read(file, 7, format)).map(([key]) => key)).toEqual(keys);
});

test('a .env file has the values that dotenv reads', async () => {
  const lines = [
    '# A comment',
    'export PLAIN = a b  # Another',
    'EMPTY=',
    'TWICE=1',
    'DOUBLE="a\\n#\\"b\\"" # "c"',
    "SINGLE=' $PLAIN\\n '",
    'LINES=`1',
    'NOT=2`',
    'DIR="C:\\dir\\"',
    'INNER="a"b',
    'db.url-1=x://y?a=b#c',
    'TWICE=2',
  ];
  for (const end of ['\n', '\r\n', '\r']) {
    expect(
      (await read(lines.join(end), 7, undefined, 'comment')).map(([key, value]) => [key, value]),
    ).toEqual([
      ['PLAIN', 'a b'],
      ['EMPTY', ''],
      ['DOUBLE', 'a\n#\\"b\\"'],
      ['SINGLE', ' $PLAIN\\n '],
      ['LINES', '1\nNOT=2'],
      ['DIR', 'C:\\dir\\'],
      ['INNER', '"a"b'],
      ['db.url-1', 'x://y?a=b'],
      ['TWICE', '2'],
    ]);
  }
});

test('a quote of a .env file that is not closed is refused', async () => {
  await expect(read('A=1\nB="open', 7)).rejects.toThrow('line 2: the quote');
});

test('a # within a word of a .env file is text if the user says so', async () => {
  const found = await read('A=ab#cd # note\nB=#fff\nC= #note\nD="x"#note', 7, undefined, 'text');
  expect(found.map(([, value]) => value)).toEqual(['ab#cd', '#fff', '', 'x']);
});

test.each([
  [['aGk='], 'consul', ['hi']],
  [['aGk='], 'export', ['aGk=']],
  [['aGk=', 'a b'], undefined, ['aGk=', 'a b']],
  [['true', '8080', ''], undefined, ['true', '8080', '']],
] as const)('a list of the values %j with the format %s is %j', async (values, format, stored) => {
  const file = JSON.stringify(values.map((value, i) => ({ key: `k${i}`, value })));
  expect((await read(file, 7, format)).map(([, value]) => value)).toEqual(stored);
});

test('Consul flags become a tag, and keys with an etcd lease are marked', async () => {
  expect(await read('[{"key":"a","flags":42.0,"value":""}]')).toEqual([
    ['a', '', TEXT, { flags: '42' }],
  ]);
  expect(
    await read('[{"Key":"a","Flags":18446744073709551615,"Value":null,"LockIndex":0}]'),
  ).toEqual([['a', '', TEXT, { flags: '18446744073709551615' }]]);
  expect(await read('{"kvs":[{"key":"YQ==","lease":77}]}')).toEqual([['a', '', TEXT, true]]);
  expect(await read('{"header":{"revision":3}}')).toEqual([]);
});

const line = (fields: string): string => `{"key":"a","value":"1",${fields}}`;
const etcd = (fields: string): string => `{"kvs":[{"key":"YQ==","value":"MQ=="}],${fields}}`;

test.each([
  ['a: 1\nb: 2', 'line 1: this is neither JSON nor NAME=VALUE'],
  ['A=1\nPASSWORD=ab#cd', 'line 2: the value has a # without quotes: --env-hash text'],
  ['url=https\\://x', 'line 1: url has an escape of Java properties'],
  ['name = "a \\"b\\""', 'line 1: name has an escape'],
  ['[{"key":"a","value":"aGk="}]', '--format consul decodes them, and --format export'],
  ['[{"key":"a","value":"YWJj"}]', 'the values may be base64'],
  ['A=1\n\nB\nC=2', 'line 3: this is not NAME=VALUE'],
  ['A="1\n2"\n# "\nB C=2', 'line 4: this is not NAME=VALUE'],
  ['A="1\nB="2"', 'line 1: the quote of this value is not closed'],
  ['A="a #b" c', 'line 1: the quote of this value is not closed'],
  ['A=1\nB C="2\nD=3"', 'line 2: this is not NAME=VALUE'],
  ['A="a"b#c', 'line 1: the value has a # without quotes'],
  ['// Settings\n{"a": 1}', 'line 1: JSON cannot have comments'],
  ['# Settings\n{"a": 1}', 'line 2: JSON cannot have comments'],
  ['"a"', 'line 1: this is neither JSON'],
  ['{"key":"a","value":"1"}\n\n{"key":"b" "value":"2"}', 'line 3, column 12: this is not valid'],
  ['{"key":"a","value":"1"}\n{"key":"b","val', 'line 2, column 16: the file ends'],
  ['{\n  "a": "1",\n  "b": x\n}', 'line 3, column 8: this is not valid JSON'],
  ['{"a": "1"}\n{"b": "2"}', 'line 2, column 1: this is not valid JSON'],
  ['{"a": 1,\n// b\n}', 'line 2, column 1: this is not valid JSON: JSON has no comments'],
  ['{"a": 1,\n}', 'line 2, column 1: this is not valid JSON: remove a comma'],
  ['[db]\nport = 1', 'if it is TOML, add --format toml'],
  ['{"a": NaN}', 'NaN and Infinity in straight double quotes'],
  ['{"a": 1,\n"a": 2}', 'line 2: "a" is given twice'],
  ['{"a": "\\ud800"}', 'line 1: a string has half of a surrogate pair'],
  [`{"a": ${'['.repeat(2_000)}`, 'line 1, column 1007: the JSON is nested more than 1000 levels'],
  ['{"key":"a"}', 'add --format export or --format object'],
  ['{"key":"a","vaule":"1"}', 'add --format export or --format object'],
  ['{\n"key":"a",\n"value":"1"\n}', 'add --format export or --format object'],
  ['{"key":"a"}\n{"key":"b"}', 'line 1: "value" is missing'],
  ['{"key":"a","value":null}', 'line 1: "value" is missing'],
  ['{"key":"a","value":5}', 'line 1: "value" must be a string'],
  ['{"key":5,"value":"1"}', 'line 1: "key" must be a string'],
  ['{"key":"a","value":"1"}\n{"value": "1"}', 'line 2: "key" is missing'],
  ['{"key":"a","omitted_bytes":400000}', 'line 1: the 400000 bytes of "a" are not in the file'],
  [line('"ttl":60'), 'line 1: there is no field "ttl"; the nearest is "ttl_seconds"'],
  [line('"value":"2"'), '"value" is given twice'],
  [line('"ttl_seconds":"60"'), '"ttl_seconds" must be a number'],
  [line('"ttl_seconds":-1'), '"ttl_seconds" must be a number'],
  [line('"ttl_seconds":0.0001'), '"ttl_seconds" must be a whole number of milliseconds'],
  [line('"expires_at":"2030-02-30T00:00:00Z"'), '"expires_at" must be a time'],
  [line('"expires_at":"2030-01-01T00:00:00"'), '"expires_at" must be a time'],
  [line('"expires_at":"2030-01-01T00:00:00Z","ttl_seconds":1'), 'the record has both'],
  [line('"encoding":"hex"'), '"encoding" must be "utf8" or "base64"'],
  [line('"encoding":"base64"'), '"value" is not base64'],
  [line('"content_type":1'), '"content_type" must be a string'],
  [line('"content_encoding":true'), '"content_encoding" must be a string'],
  [line('"tags":["x"]'), '"tags" must be an object'],
  [line('"tags":{"x":1}'), 'the tag "x" must be a string'],
  [line('"tags":{"x":"1","x":"2"}'), 'the tag "x" is given twice'],
  [line('"checksum":"crc32c:00000000"'), 'does not match "checksum"'],
  [line('"lease":1.5'), '"lease" must be a whole number'],
  [line('"type":"text/plain"'), 'the type of a value is "content_type"'],
  [line('"removed":"expire"'), 'this record is the removal of "a"'],
  ['[{"key":"a","flags":0,"value":"?"}]', 'line 1, item 1: "value" is not base64'],
  ['[{"key":"a","flags":1.5,"value":""}]', '"flags" must be a whole number'],
  ['[{"key":"a","flags":0}]', '"value" is missing'],
  ['[{"key":"a","flags":0,"value":""},\n{"key":"b","ttl":1}]', 'line 2, item 2: there is no field'],
  [etcd('"more":true,"count":3'), 'line 1: the dump has only 1 of 3 keys'],
  [etcd('"more":true'), 'the dump has only 1 of more keys'],
  [etcd('"other":1'), 'an etcd dump has no field "other"'],
  ['{"header":{"revision":3},"count":3}', 'the dump has only 0 of 3 keys'],
  ['{"kvs":[{"key":"YQ=="}],"count":1}', 'create it without --keys-only'],
  ['{"kvs":[{"key":"YQ==","vaule":"MQ=="}]}', 'item 1 of kvs: there is no field "vaule"'],
  ['{"kvs":[{"key":"/w==","value":"MQ=="}]}', 'its key is not UTF-8'],
  [Buffer.from('{"a": "1",\n\n"b": "\xff"}', 'latin1'), 'line 3: it is not UTF-8'],
  [Buffer.from('A=1\nB=caf\xe9', 'latin1'), 'line 2: it is not UTF-8'],
  [Buffer.from('{"a": "1"}', 'utf16le'), 'line 1: it has a NUL'],
])('%j is refused with its position and cause', async (file, message) => {
  for (const size of [1, 7, 1_000]) await expect(read(file, size)).rejects.toThrow(message);
});

test.each(['{"key":"a","value":"', '{"a":[1', 'A='])(
  'an unterminated line that begins with %s is refused early',
  async (start) => {
    const chunk = Buffer.from('1'.repeat(65_536));
    let bytes = 0;
    const endless = async function* () {
      yield Buffer.from(start);
      for (; ; bytes += chunk.length) yield chunk;
    };
    const records = new ImportFile(endless(), { warn: () => undefined }).records();
    await expect(records.next()).rejects.toThrow(/^line 1: .* at most 16777216/);
    expect(bytes).toBeLessThan(32 * 1024 * 1024);
  },
);
