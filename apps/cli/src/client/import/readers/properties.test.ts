import { Readable } from 'node:stream';
import { propertiesRecords } from './properties.ts';

/** Returns the warnings, followed by the keys. */
async function read(content: string | Buffer, document?: number): Promise<readonly string[]> {
  const lines: string[] = [];
  const options = { document, warn: (text: string) => lines.push(text) };
  const records = await propertiesRecords(Readable.from([Buffer.from(content)]), options);
  for (const { place, key, value } of records)
    lines.push(`${place}: ${key}=${Buffer.from(value).toString()}`);
  return lines;
}

test('every value is text, with the escapes and continued lines of Java', async () => {
  const file = '! note\na\\ b:\\u00e9\\\r\n   c\rid 9007199254740993 \n__proto__="${a}"\nflag';
  expect(await read(file)).toEqual([
    'line 6 has no =, so it is a key with an empty value',
    'line 2: a b=éc',
    'line 4: id=9007199254740993 ',
    'line 5: __proto__="${a}"',
    'line 6: flag=',
  ]);
});

test('a file that is not UTF-8 is ISO-8859-1', async () => {
  expect(await read(Buffer.from('a=café', 'latin1'))).toEqual([
    expect.stringContaining('read as ISO-8859-1'),
    'line 1: a=café',
  ]);
});

const PROFILES = 'port=1\n#---\nspring.config.activate.on-profile=dev\nport=2';

test('the profiles of Spring Boot are not mixed', async () => {
  await expect(read(PROFILES)).rejects.toThrow(/^line 3: .* import one with --document/);
  expect(await read(PROFILES, 1)).toEqual(['line 1: port=1']);
  await expect(read(PROFILES, 3)).rejects.toThrow('this file has 2');
  expect(await read('a=1\n#---\nb=2')).toEqual(['line 1: a=1', 'line 3: b=2']);
});

test.each([
  ['# \\users\na=\\\\users\ndir=C:\\users', 'line 3: \\u needs four hexadecimal digits'],
  ['a=1\n\\\n# b', 'line 2: this line has only a backslash'],
  ['a=\\ud800', 'half of a surrogate pair'],
  [Buffer.from('a=1\nprice=5 \x80', 'latin1'), 'line 2: it is not UTF-8'],
  [Buffer.from('a=é', 'utf16le'), 'it has a NUL'],
])('%j is refused', async (content, message) => {
  await expect(read(content)).rejects.toThrow(message);
});
