/**
 * Generates the TypeScript client's part of the API declaration: the routes of the operations, and
 * the JSON types of their messages.
 */
import protobuf from 'protobufjs';

const JSON_TYPES: Readonly<Record<string, string>> = {
  string: 'string',
  bytes: 'string',
  bool: 'boolean',
  uint32: 'number',
  uint64: 'number',
  int64: 'number',
  double: 'number',
  // Timestamps are ISO 8601 strings.
  'google.protobuf.Timestamp': 'string',
};

export interface ClientOperation {
  readonly name: string;
  readonly request: string;
  readonly reply: string;
  readonly comment: string;
  readonly route: object;
}

/** `doc` formats a comment at a given indent. */
export function clientFile(
  header: string,
  enums: readonly protobuf.Enum[],
  messages: readonly protobuf.Type[],
  operations: readonly ClientOperation[],
  doc: (comment: string | null, indent: string) => string,
): string {
  const asked = new Set(operations.flatMap(({ request }) => withParts(request, messages)));
  const answered = new Set(operations.flatMap(({ reply }) => withParts(reply, messages)));
  const shown = messages.filter(({ name }) => asked.has(name) || answered.has(name));
  return [
    `${header}\n`,
    ...enums.map(
      ({ name, values, comment }) =>
        `${doc(comment, '')}export type ${name} = ${namesOf(values)};\n\n`,
    ),
    ...shown.map((message) => interfaceOf(message, asked.has(message.name), doc)),
    `/** Requests and replies by the name of the operation. */\nexport interface Operations {\n`,
    ...operations.map(
      ({ name, request, reply, comment }) =>
        `${doc(comment, '  ')}  readonly ${name}: { readonly request: ${request}; readonly reply: ${reply} };\n`,
    ),
    `}\n\nexport const routes = {\n`,
    ...operations.map(({ name, route }) => `  ${name}: ${JSON.stringify(route)},\n`),
    `} as const;\n`,
  ].join('');
}

function namesOf(values: Readonly<Record<string, number>>): string {
  const named = Object.entries(values).filter(([, number]) => number !== 0);
  return named.map(([name]) => `'${name.toLowerCase()}'`).join(' | ');
}

function withParts(name: string, messages: readonly protobuf.Type[]): readonly string[] {
  const message = messages.find((each) => each.name === name);
  if (message === undefined) return [];
  return [name, ...message.fieldsArray.flatMap(({ type }) => withParts(type, messages))];
}

/** A reply omits unset fields, and some fields that have their default value. */
function interfaceOf(
  { name, comment, fieldsArray }: protobuf.Type,
  isAsked: boolean,
  doc: (comment: string | null, indent: string) => string,
): string {
  const head = `${doc(comment, '')}export interface ${name}`;
  if (fieldsArray.length === 0) return `${head} {}\n\n`;
  const fields = fieldsArray.map((field) => {
    const isRequired = isAsked && field.options?.['(google.api.field_behavior)'] === 'REQUIRED';
    return `${doc(field.comment, '  ')}  readonly ${field.name}${isRequired ? '' : '?'}: ${typeOf(field)};\n`;
  });
  const hasBytes = fieldsArray.some(({ type }) => type === 'bytes');
  const encoding = `  /** Of its bytes: without it they are text. */\n  readonly encoding?: 'utf8' | 'base64';\n`;
  return `${head} {\n${fields.join('')}${hasBytes ? encoding : ''}}\n\n`;
}

function typeOf(field: protobuf.Field): string {
  const type = JSON_TYPES[field.type] ?? field.type;
  if (field instanceof protobuf.MapField) return `Readonly<Record<string, ${type}>>`;
  return field.repeated ? `readonly ${type}[]` : type;
}
