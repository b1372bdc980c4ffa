/**
 * Released clients must keep working: every method, route, field and enum value in
 * `testdata/released.txt` is still there, with its number, name and type. After a release,
 * `RELEASED=1` adds its new declarations.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';

const RELEASED = join(import.meta.dirname, '../testdata/released.txt');
const PROTO = join(import.meta.dirname, '../../../../proto/kvstore/v1/kvstore.proto');

function declared(source: string): readonly string[] {
  const root = protobuf.parse(source, { keepCase: true }).root;
  const scope = root.lookup('kvstore.v1') as protobuf.Namespace;
  return scope.nestedArray.flatMap((each) => {
    if (each instanceof protobuf.Service) {
      return each.methodsArray.flatMap((method) => [
        `${method.name}(${method.requestType}) ${method.responseType}`,
        ...routeOf(method),
      ]);
    }
    if (each instanceof protobuf.Enum) {
      return Object.entries(each.values).map(([name, number]) => `${each.name} ${number} ${name}`);
    }
    // The declaration of an option has no fields.
    if (!(each instanceof protobuf.Type)) return [];
    return each.fieldsArray.map(
      (field) => `${each.name} ${field.id} ${typeOf(field)} ${field.name}`,
    );
  });
}

function routeOf({ name, options = {} }: protobuf.Method): readonly string[] {
  return Object.entries(options).flatMap(([option, path]) => {
    const verb = /^\(google\.api\.http\)\.(get|put|post|patch|delete)$/.exec(option)?.[1];
    return verb === undefined ? [] : `${name} ${verb.toUpperCase()} ${String(path)}`;
  });
}

function typeOf(field: protobuf.Field): string {
  if (field instanceof protobuf.MapField) return `map<${field.keyType},${field.type}>`;
  const optional = field.options?.['proto3_optional'] === true ? 'optional ' : '';
  return `${field.repeated ? 'repeated ' : optional}${field.type}`;
}

test('no number, name or type of the release has changed', () => {
  const now = declared(readFileSync(PROTO, 'utf8'));
  if (process.env['RELEASED'] === '1') writeFileSync(RELEASED, `${now.join('\n')}\n`);
  const released = readFileSync(RELEASED, 'utf8').trim().split('\n');
  expect(released.filter((line) => !now.includes(line))).toEqual([]);
});

test('a reused number is detected', () => {
  const before = 'syntax = "proto3"; package kvstore.v1; message A { string b = 1; }';
  expect(declared(before)).toEqual(['A 1 string b']);
  expect(declared(before.replace('b = 1', 'c = 1'))).not.toContain('A 1 string b');
  expect(declared(before.replace('b = 1', 'b = 2'))).not.toContain('A 1 string b');
});
