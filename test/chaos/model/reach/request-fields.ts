/** The fields that the requests of the API have, and those that one request sets. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import { root } from '../../../support/member.ts';

/** The paths of the fields that have another value than their default, such as `Put.conditions.exists`. */
export function* fieldPathsOf(path: string, value: unknown): Generator<string> {
  for (const item of [value].flat()) {
    if (!item) continue;
    yield path;
    if (typeof item !== 'object') continue;
    for (const [name, member] of Object.entries(item))
      yield* fieldPathsOf(`${path}.${name}`, member);
  }
}

/** For each path in the requests of these operations, the name of its field, such as `Conditions.exists`. */
export function fieldsByPath(operations: readonly string[]): Map<string, string> {
  const source = readFileSync(join(root, 'proto/kvstore/v1/kvstore.proto'), 'utf8');
  const { root: proto } = protobuf.parse(source, { keepCase: true });
  const messages = proto.define('kvstore.v1');
  const fields = new Map<string, string>();
  const add = (path: string, message: protobuf.Type): void => {
    for (const field of message.fieldsArray) {
      fields.set(`${path}.${field.name}`, `${message.name}.${field.name}`);
      const type = messages.get(field.type);
      if (type instanceof protobuf.Type) add(`${path}.${field.name}`, type);
    }
  };
  for (const name of operations) add(name, messages.get(`${name}Request`) as protobuf.Type);
  return fields;
}
