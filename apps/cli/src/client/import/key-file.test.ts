import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { type KeyFileOptions, openKeyFile } from './key-file.ts';

const folder = directoryForAllTests();

/** Returns the warnings, and `key=value` for each key, with `:=` for JSON and `~` for bytes in hex. */
async function read(name: string, content: string | Buffer, options?: Partial<KeyFileOptions>) {
  const path = join(folder.path, name);
  writeFileSync(path, content);
  const warnings: string[] = [];
  const file = await openKeyFile(path, { ...options, warn: (text) => warnings.push(text) });
  await Array.fromAsync(file.records());
  const keys = await Array.fromAsync(file.records(), ({ key, value, contentType }) => {
    if (contentType === undefined) return `${key}~${Buffer.from(value).toString('hex')}`;
    return `${key}${contentType === 'text/plain' ? '=' : ':='}${Buffer.from(value).toString()}`;
  });
  return [...warnings, ...keys];
}

test.each([
  ['APP.TOML', '[[a]]\nb = 1', ['a:=[{"b":1}]']],
  ['.env.toml', 'port = 80', ['port:=80']],
  ['a.toml', Buffer.from('\ufeffa = """é\r\n"""\r\n', 'utf16le'), ['a=é\n']],
  ['a.properties', 'url : https\\://x # y', ['url=https://x # y']],
  ['a.properties', Buffer.from('\ufeffa=é\r\n', 'utf16le'), ['a=é']],
  ['a.properties', '', []],
])('the name %s decides how %j is read', async (name, content, keys) => {
  expect(await read(name, content)).toEqual(keys);
});

test('JSON is not read as properties, and a format wins over the name', async () => {
  await expect(read('a.properties', '{"a": 1}')).rejects.toThrow('is named as Java properties');
  expect(await read('a.properties', 'a = 1', { format: 'toml' })).toEqual(['a:=1']);
});

test.each(['a.env', 'a.properties'])('in %s, the last value wins with a warning', async (name) => {
  expect(await read(name, 'A=1\nB=1\nB=1\nA=2')).toEqual([
    'line 4 replaces the value that "A" has in line 1',
    'B=1',
    'A=2',
  ]);
});

test.each([
  ['a.yml', 'web.include: "*"\nweb:\n  include: \'*\'\n'],
  ['a.toml', '"web.include" = "*"\nweb.include = \'*\'\n'],
])('two paths of %s may give one key if they agree', async (name, content) => {
  expect(await read(name, content, { separator: '.' })).toEqual(['web.include=*']);
  await expect(read(name, content.replace('*', 'x'), { separator: '.' })).rejects.toThrow(
    '"web.include" is given twice, with different values',
  );
});

test.each([
  '[{"key":"url","flags":0,"value":"aHR0cDovL8OpCg=="},{"key":"proto","flags":0,"value":"CAE="}]',
  '{"kvs":[{"key":"dXJs","value":"aHR0cDovL8OpCg=="},{"key":"cHJvdG8=","value":"CAE="}]}',
  '{"key":"url","value":"http://é\\n"}\n{"key":"proto","value":"\\b\\u0001"}',
])('a value without a type is text unless it is binary: %s', async (dump) => {
  expect(await read('dump', dump)).toEqual(['url=http://é\n', 'proto~0801']);
});

describe('manifests of Kubernetes', () => {
  const configMap = {
    apiVersion: 'v1',
    binaryData: { logo: '/w==' },
    data: { port: '80' },
    kind: 'ConfigMap',
    metadata: { name: 'a' },
  };
  const secret = { data: { a: 'YW\nJj', b: 'eA==' }, stringData: { b: 'y' } };
  const list = (kind: string, ...items: unknown[]) => ({ apiVersion: 'v1', items, kind });

  test.each([
    [configMap, ['port=80', 'logo~ff']],
    [{ apiVersion: 'v1', kind: 'Secret', ...secret }, ['a=abc', 'b=y']],
    [list('List', configMap), ['port=80', 'logo~ff']],
    [list('SecretList', secret), ['a=abc', 'b=y']],
    [{ apiVersion: 'v1', kind: 'Config' }, ['apiVersion=v1', 'kind=Config']],
  ])('%j gives %j, as JSON and YAML, also flattened', async (manifest, keys) => {
    const json = JSON.stringify(manifest, undefined, 2);
    for (const options of [{}, { separator: '/' }]) {
      expect(await read('a.json', json, options)).toEqual(keys);
      expect(await read('a.yaml', `---\n${json}`, options)).toEqual(keys);
    }
  });

  test('--format object reads the manifest itself', async () => {
    const keys = await read('a.json', JSON.stringify(configMap), { format: 'object' });
    expect(keys).toContain('kind=ConfigMap');
  });

  test.each([
    [{ ...configMap, data: { port: 80 } }, '"port" must be a string'],
    [{ ...configMap, data: { logo: '' } }, '"logo" is given twice'],
    [{ ...configMap, date: {} }, 'the nearest is "data"'],
    [{ apiVersion: 'v1', kind: 'Secret', data: { a: 'plain' } }, '"a" is not base64'],
    [list('List', configMap, configMap), 'item 2: an earlier item has "port" too'],
    [list('List', { kind: 'Service' }), 'item 1: this is neither a ConfigMap nor a Secret'],
  ])('%j is refused', async (manifest, message) => {
    await expect(read('a.json', JSON.stringify(manifest))).rejects.toThrow(message);
  });
});
