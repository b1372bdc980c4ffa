import { ImportFile } from './formats.ts';

async function read(json: string, separator?: string) {
  const warnings: string[] = [];
  const chunks = async function* () {
    for (const byte of Buffer.from(json)) yield Uint8Array.of(byte);
  };
  const file = new ImportFile(chunks(), { separator, warn: (text) => warnings.push(text) });
  const keys = await Array.fromAsync(
    file.records(),
    ({ place, key, value }) => `${place}: ${key}=${Buffer.from(value).toString()}`,
  );
  return { keys, warnings };
}

const NESTED = '{"en": {"menu": {"key": "Title", "n": 1.10},\n"list": [{"a": 1}], "none": { }}}';

test('flattening makes a key of each value that is not an object with members', async () => {
  expect(await read(NESTED, '.')).toEqual({
    keys: [
      'line 1: en.menu.key=Title',
      'line 1: en.menu.n=1.10',
      'line 2: en.list=[{"a":1}]',
      'line 2: en.none={}',
    ],
    warnings: [],
  });
});

test('a nested file that becomes one key gets a hint', async () => {
  expect((await read(NESTED)).warnings).toEqual([expect.stringContaining('--flatten')]);
  expect((await read('{"a": {"b": 1}, "c": {"d": 1}}')).warnings).toEqual([]);
});

test.each([
  ['{"a/b": 1, "a": {"b": 2}}', '"a/b" is given twice'],
  ['{"a": {"b": 1}, "a": {"c": 2}}', '"a" is given twice'],
  ['[{"a": 1}]', '--flatten needs a JSON object'],
  ['{"a": 1} {"b": 2}', 'line 1'],
  ['{"a":'.repeat(200), 'at most 100 levels'],
])('%s is not flattened', async (json, message) => {
  await expect(read(json, '/')).rejects.toThrow(message);
});
