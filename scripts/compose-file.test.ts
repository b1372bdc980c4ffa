/**
 * What Docker Compose asks of docker-compose.yml before it starts anything: the official schema of the Compose
 * specification, in the file that COMPOSE_SCHEMA names, and without it the rule that YAML breaks most easily.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Ajv } from 'ajv';

const root = join(import.meta.dirname, '..');
const { parse } = createRequire(join(root, 'libs/config/package.json'))('yaml') as {
  parse(text: string, options: { readonly merge: boolean }): unknown;
};
const read = (text: string): unknown => parse(text, { merge: true });
const text = readFileSync(join(root, 'docker-compose.yml'), 'utf8');
const schemaFile = process.env['COMPOSE_SCHEMA'] ?? '';

/** The paths of what stands in a list and is no string: an unquoted `a: b` is a map, `22:22` or `yes` is none either. */
function noStrings(node: unknown, path = ''): readonly string[] {
  if (typeof node !== 'object' || node === null) return [];
  return Object.entries(node).flatMap(([key, value]: [string, unknown]) => {
    const own = Array.isArray(node) && typeof value !== 'string' ? [`${path}/${key}`] : [];
    return [...own, ...noStrings(value, `${path}/${key}`)];
  });
}

test('every item of a list is a string', () => {
  expect(noStrings(read(text))).toEqual([]);
  expect(noStrings(read('test: [CMD, -e, ok ? 0: 1]\nports: [80]'))).toEqual([
    '/test/2',
    '/ports/0',
  ]);
});

const withSchema = schemaFile === '' ? test.skip : test;

withSchema('it fits the schema of Compose (COMPOSE_SCHEMA: path of compose-spec.json)', () => {
  // Why without $schema: Ajv knows draft 7 by its http address only.
  const { $schema: _, ...schema } = JSON.parse(readFileSync(schemaFile, 'utf8')) as object & {
    readonly $schema: string;
  };
  const fits = new Ajv({ allErrors: true, strict: false }).compile(schema);
  const faults = (file: string): readonly string[] => {
    fits(read(file));
    return (fits.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
  };
  expect(faults(text)).toEqual([]);
  expect(faults(readFileSync(join(root, 'docker-compose.tls.yml'), 'utf8'))).toEqual([]);
  expect(faults(readFileSync(join(root, 'docker-compose.encryption.yml'), 'utf8'))).toEqual([]);
  expect(faults(readFileSync(join(root, 'docker-compose.audit.yml'), 'utf8'))).toEqual([]);
  expect(faults(text.replace('restart: unless-stopped', 'restart: [always]'))).not.toEqual([]);
  expect(faults(text.replace('init: true', 'inits: true'))).not.toEqual([]);
});
