/**
 * Generates `libs/gateway/api/src/gen` from `proto/kvstore/v1/kvstore.proto`: message types, their fields and the table of
 * operations. `npm run generate` writes the files; with `--check` they are compared, and a stale one is an error.
 *
 * The generator supports the subset of proto3 that the API uses, and names any unsupported
 * construct in its error.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import { clientFile, type ClientOperation } from './client.ts';
import { commentOf, commentsFile } from './comments.ts';
import { fileDescriptor, type FileDescriptor } from './file-descriptor.ts';
import { itemWritersFile } from './item-writers.ts';
import { clientMarksFile, markOf } from './marks.ts';
import { STANDARD_FILES } from './standard-files.ts';

const ROOT = join(import.meta.dirname, '../..');
const PROTO = 'proto/kvstore/v1/kvstore.proto';
const PACKAGE = 'kvstore.v1';
const SERVICE = 'KVStore';
const HEADER = `// Generated from ${PROTO} by \`npm run generate\`: change that file instead.\n`;

const KINDS: Readonly<Record<string, { readonly kind: string; readonly type: string }>> = {
  string: { kind: 'text', type: 'string' },
  bytes: { kind: 'bytes', type: 'Uint8Array' },
  bool: { kind: 'bool', type: 'boolean' },
  uint32: { kind: 'uint32', type: 'number' },
  uint64: { kind: 'uint64', type: 'number' },
  int64: { kind: 'int64', type: 'number' },
  double: { kind: 'double', type: 'number' },
  'google.protobuf.Timestamp': { kind: 'time', type: 'number' },
};

const TIMESTAMP_FILE = 'google/protobuf/timestamp.proto';
const TIMESTAMP_SOURCE = `
  syntax = "proto3";
  package google.protobuf;
  message Timestamp { int64 seconds = 1; int32 nanos = 2; }`;

/** Returns the generated text by file path. */
export function generateApi(): Readonly<Record<string, string>> {
  const scope = parse(readFileSync(join(ROOT, PROTO), 'utf8'), PACKAGE);
  // The marks describe the declaration, and are no part of any message.
  for (const name of ['mark', 'Mark']) scope.remove(scope.get(name) as protobuf.ReflectionObject);
  const nested = scope.nestedArray;
  const enums = nested.filter((each) => each instanceof protobuf.Enum);
  const messages = inOrder(nested.filter((each) => each instanceof protobuf.Type));
  const service = scope.lookupService(SERVICE);
  const timestamp = parse(TIMESTAMP_SOURCE, 'google.protobuf');
  const standard = STANDARD_FILES.map(({ name, packageName, dependencies, source }) => {
    const declared = parse(`syntax = "proto3"; package ${packageName}; ${source}`, packageName);
    return fileDescriptor(name, declared, dependencies);
  });
  return {
    'libs/gateway/api/src/gen/messages.ts':
      `${HEADER}\n${enums.map(enumType).join('\n')}\n` + messages.map(interfaceOf).join('\n'),
    'libs/gateway/api/src/gen/operations.ts': operationsFile(enums, messages, service.methodsArray),
    'libs/gateway/api/src/gen/item-writers.ts': itemWritersFile(
      HEADER,
      messages,
      service.methodsArray.map(replyOf),
      (field) => ({ kind: KINDS[field.type]?.kind, rule: ruleOf(field) }),
    ),
    'libs/gateway/api/src/gen/comments.ts': commentsFile(HEADER, nested),
    'clients/typescript/src/gen/operations.ts': clientFile(
      HEADER,
      enums,
      messages,
      service.methodsArray.filter((each) => !each.responseStream).map(clientOperationOf),
      doc,
    ),
    'clients/typescript/src/gen/marks.ts': clientMarksFile(
      HEADER,
      readFileSync(join(ROOT, 'libs/gateway/api/src/marks.ts'), 'utf8'),
      service.methodsArray.filter((each) => !each.responseStream),
    ),
    'libs/gateway/api/src/gen/descriptors.ts':
      `${HEADER}import type { FileDescriptor } from '../schema.ts';\n` +
      descriptorList('fileDescriptors', [
        fileDescriptor(PROTO.slice('proto/'.length), scope, [TIMESTAMP_FILE]),
        fileDescriptor(TIMESTAMP_FILE, timestamp, []),
      ]) +
      descriptorList('standardDescriptors', standard),
    'clients/typescript/src/gen/duration-text.ts': copyOfRule('duration-text.ts'),
    'clients/typescript/src/gen/value-kind.ts': copyOfRule('value-kind.ts'),
  };
}

/** The client imports nothing of the store, so it gets copies of the rules that both follow. */
function copyOfRule(name: string): string {
  const source = `libs/platform/std/src/values/${name}`;
  return HEADER.replace(PROTO, source) + readFileSync(join(ROOT, source), 'utf8');
}

/** google.api.HttpRule, as it is parsed. */
interface HttpRule {
  readonly additional_bindings?: HttpRule | readonly HttpRule[];
  readonly [name: string]: unknown;
}

function parse(source: string, packageName: string): protobuf.Namespace {
  const { root } = protobuf.parse(source, { keepCase: true, alternateCommentMode: true });
  return root.lookup(packageName) as protobuf.Namespace;
}

function descriptorList(constant: string, files: readonly FileDescriptor[]): string {
  const shown = files.map(({ name, dependencies, symbols, bytes }) => {
    const names = symbols.map((symbol) => `      '${symbol}',\n`).join('');
    return (
      `  {\n    name: '${name}',\n    dependencies: ${json(dependencies)},\n` +
      `    symbols: [\n${names}    ],\n    base64:\n      '${bytes.toString('base64')}',\n  },\n`
    );
  });
  return `\nexport const ${constant}: readonly FileDescriptor[] = [\n${shown.join('')}];\n`;
}

/** Sorts messages so that each comes after the messages that it contains. */
function inOrder(messages: readonly protobuf.Type[]): readonly protobuf.Type[] {
  const done = new Set<protobuf.Type>();
  const open = new Set<protobuf.Type>();
  const visit = (message: protobuf.Type): void => {
    if (done.has(message)) return;
    if (open.has(message)) refuse(message, 'holds itself');
    open.add(message);
    for (const field of message.fieldsArray) {
      const inner = messages.find((each) => each.name === field.type);
      if (inner !== undefined) visit(inner);
    }
    done.add(message);
  };
  for (const message of messages) visit(message);
  return [...done];
}

function enumType({ name, values, comment }: protobuf.Enum): string {
  const names = Object.keys(values).map((value) => `'${value}'`);
  return `${doc(comment, '')}export type ${name} = ${names.join(' | ')};\n`;
}

function interfaceOf(message: protobuf.Type): string {
  const fields = message.fieldsArray.map(
    (field) => `${doc(field.comment, '  ')}  readonly ${field.name}: ${typeOf(field)};\n`,
  );
  const body =
    fields.length === 0 ? 'Readonly<Record<never, never>>;\n' : `{\n${fields.join('')}}\n`;
  const head = fields.length === 0 ? `type ${message.name} =` : `interface ${message.name}`;
  return `${doc(message.comment, '')}export ${head} ${body}`;
}

/** A field without presence has its default when it was not sent. */
function typeOf(field: protobuf.Field): string {
  const type = KINDS[field.type]?.type ?? field.type;
  switch (ruleOf(field)) {
    case 'map':
      return 'Readonly<Record<string, string>>';
    case 'list':
      return `readonly ${type}[]`;
    case 'optional':
      return `${type} | undefined`;
    default:
      return type;
  }
}

function ruleOf(field: protobuf.Field): 'one' | 'required' | 'optional' | 'list' | 'map' {
  if (field instanceof protobuf.MapField) {
    if (field.keyType !== 'string' || field.type !== 'string') refuse(field, 'is no map of texts');
    return 'map';
  }
  if (field.partOf !== null && !field.partOf.name.startsWith('_')) refuse(field, 'is in a oneof');
  if (field.repeated) return 'list';
  const isMessage = field.type === 'google.protobuf.Timestamp' || isMessageName(field);
  if (field.partOf !== null || isMessage) return 'optional';
  return field.options?.['(google.api.field_behavior)'] === 'REQUIRED' ? 'required' : 'one';
}

function isMessageName(field: protobuf.Field): boolean {
  return field.parent?.parent?.get(field.type) instanceof protobuf.Type;
}

function operationsFile(
  enums: readonly protobuf.Enum[],
  messages: readonly protobuf.Type[],
  methods: readonly protobuf.Method[],
): string {
  const frequent = new Set(
    methods.flatMap(({ parent, requestType }) =>
      withItems(parent?.parent?.get(requestType) as protobuf.Type),
    ),
  );
  return [
    HEADER,
    `import { NO_BYTES, NO_TEXTS } from '../defaults.ts';\n`,
    `import { enumeration, message, type Operation } from '../schema.ts';\n`,
    `import type * as messages from './messages.ts';\n\n`,
    ...enums.map(
      ({ name, values }) => `const ${name} = enumeration('${name}', ${json(values)});\n`,
    ),
    ...messages.map((each) => schemaOf(each, frequent.has(each.name))),
    `\n/** By the name of the method. */\nexport const operations = {\n`,
    ...methods.filter((each) => !each.responseStream).map(operationOf),
    `} as const;\n\n/** Methods that answer a stream. */\nexport const streams = {\n`,
    ...methods.filter((each) => each.responseStream).map(operationOf),
    `} as const;\n`,
  ].join('');
}

/** The names of a message that has lists of messages, and of their items. */
function withItems({ name, fieldsArray, parent }: protobuf.Type): readonly string[] {
  const lists = fieldsArray.filter((field) => field.repeated && isMessageName(field));
  return lists.flatMap(({ type }) => [
    name,
    type,
    ...withItems(parent?.get(type) as protobuf.Type),
  ]);
}

const DEFAULTS: Readonly<Record<string, string>> = {
  string: `''`,
  bytes: 'NO_BYTES',
  bool: 'false',
};

function defaultOf(field: protobuf.Field): string {
  const rule = ruleOf(field);
  if (rule === 'optional') return 'undefined';
  if (rule === 'list') return '[]';
  if (rule === 'map') return 'NO_TEXTS';
  const type = field.parent?.parent?.get(field.type);
  if (type instanceof protobuf.Enum) return `'${type.valuesById[0]}'`;
  return DEFAULTS[field.type] ?? '0';
}

function schemaOf({ name, fieldsArray }: protobuf.Type, isFrequent: boolean): string {
  const fields = fieldsArray.map((field) => {
    const kind = KINDS[field.type]?.kind;
    const known = kind !== undefined || field.parent?.parent?.get(field.type);
    if (!known) refuse(field, `has the type ${field.type}`);
    const type = kind === undefined ? field.type : `'${kind}'`;
    const mark = markOf(field) === undefined ? '' : `, '${markOf(field)}'`;
    return `  ['${field.name}', ${field.id}, ${type}, '${ruleOf(field)}'${mark}],\n`;
  });
  const list = fields.length === 0 ? '[]' : `[\n${fields.join('')}]`;
  const defaults = fieldsArray.map((field) => `${field.name}: ${defaultOf(field)}`).join(', ');
  const create = isFrequent ? `, (): messages.${name} => ({ ${defaults} })` : '';
  return `const ${name} = message('${name}', ${list}${create});\n`;
}

function clientOperationOf(method: protobuf.Method): ClientOperation {
  const { name, requestType: request, responseType: reply } = method;
  const asked = method.parent?.parent?.get(request) as protobuf.Type | null | undefined;
  const fields = asked?.fields ?? {};
  const flags = {
    once: 'idempotency_key' in fields,
    namespaced: 'namespace' in fields,
    hasConsistency: 'consistency' in fields,
  };
  const [route] = routesOf(method);
  const proof = proofOf(replyOf(method), (route as { readonly answer: string }).answer);
  return { name, request, reply, comment: commentOf(method), route: { ...route, ...flags, proof } };
}

/** A member that every successful response has, by which a client tells it from a foreign page. */
function proofOf(reply: protobuf.Type, bodyField: string): string {
  if (bodyField === 'value') return 'key';
  const bodyType = reply.fields[bodyField]?.type;
  const { fieldsArray } = bodyType === undefined ? reply : reply.lookupType(bodyType);
  const present = fieldsArray.filter((each) => ruleOf(each) !== 'optional').map(({ name }) => name);
  return present.includes('revision') ? 'revision' : (present[0] ?? '');
}

function operationOf(method: protobuf.Method): string {
  const { name, requestType, responseType } = method;
  if (method.requestStream) refuse(method, 'takes a stream');
  const reply = replyOf(method);
  // Edges use the `kind` field to distinguish a reply from a `Failure`.
  if ('kind' in reply.fields) refuse(method, 'has a reply with a field `kind`');
  return (
    `${doc(commentOf(method), '  ')}  ${name}: {\n    name: '${name}',\n` +
    `    path: '/${PACKAGE}.${SERVICE}/${name}',\n    routes: ${json(routesOf(method))},\n` +
    `    request: ${requestType},\n    reply: ${responseType},\n` +
    `  } as Operation<messages.${requestType}, messages.${responseType}>,\n`
  );
}

function replyOf({ parent, responseType }: protobuf.Method): protobuf.Type {
  return parent?.parent?.get(responseType) as protobuf.Type;
}

function routesOf(method: protobuf.Method): readonly [object, ...object[]] {
  const options = (method.parsedOptions ?? []) as readonly Readonly<Record<string, HttpRule>>[];
  const rule = options.map((each) => each['(google.api.http)']).find(Boolean);
  if (rule === undefined) return refuse(method, 'has no google.api.http');
  const others = [rule.additional_bindings ?? []].flat();
  return [routeOf(method, rule), ...others.map((each) => routeOf(method, each))];
}

function routeOf(method: protobuf.Method, rule: HttpRule): object {
  const verb = ['get', 'put', 'post', 'delete', 'patch'].find((each) => each in rule);
  if (verb === undefined) return refuse(method, 'has a route without a method');
  const { body = '', response_body: answer = '' } = rule;
  return { method: verb.toUpperCase(), path: rule[verb], body, answer };
}

function json(value: unknown): string {
  return JSON.stringify(value);
}

function doc(comment: string | null, indent: string): string {
  if (!comment) return '';
  const lines = comment.split('\n');
  if (lines.length === 1) return `${indent}/** ${comment} */\n`;
  return `${indent}/**\n${lines.map((line) => `${indent} * ${line}\n`).join('')}${indent} */\n`;
}

function refuse(what: protobuf.ReflectionObject, why: string): never {
  throw new Error(`${PROTO}: ${what.fullName} ${why}, which this generator does not know`);
}

if (import.meta.filename === process.argv[1]) {
  const isCheck = process.argv.includes('--check');
  for (const [path, text] of Object.entries(generateApi())) {
    const file = join(ROOT, path);
    if (!isCheck) writeFileSync(file, text);
    else if (readFileSync(file, 'utf8') !== text) {
      console.error(`${path} is stale: run \`npm run generate\` and commit what it writes`);
      process.exitCode = 1;
    }
  }
}
