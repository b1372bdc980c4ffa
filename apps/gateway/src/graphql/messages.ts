/**
 * Converts between the GraphQL schema and the API's protobuf messages, each of which a
 * `MessageSchema` describes. A field `create_revision` of a message is `createRevision` in GraphQL.
 * GraphQL has no maps, so tags are a list of names and values there.
 */
import {
  newMessage,
  numberRange,
  operationOf,
  type MessageSchema,
  type OperationName,
  type RequestOf,
  streamOf,
  type StreamRequestOf,
  valueFault,
} from '@kvstore/api';
import { FailureException, refuse, withinField } from '@kvstore/contract';

type Fields = Readonly<Record<string, unknown>>;

/** The fields of an operation's request, in the form that GraphQL gives them. */
export type RequestFields<Name extends OperationName> = GraphqlForm<RequestOf<Name>>;

/** A message with camelCase names, in which every field may be absent or null. */
export type GraphqlForm<Message> = {
  readonly [Name in keyof Message & string as CamelCase<Name>]?:
    GraphqlValue<NonNullable<Message[Name]>> | null | undefined;
};

type GraphqlValue<Value> = Value extends string | number | boolean | Uint8Array
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly GraphqlValue<Item>[]
    : string extends keyof Value
      ? readonly Tag[]
      : GraphqlForm<Value>;

type CamelCase<Name extends string> = Name extends `${infer Head}_${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Name;

/**
 * Builds an operation's request from GraphQL arguments, with defaults filled in. `args` may also
 * set message fields that the GraphQL schema does not expose, by their camelCase names.
 */
export function requestOf<Name extends OperationName>(
  name: Name,
  args: RequestFields<Name>,
): RequestOf<Name> {
  return messageOf(operationOf(name).request, args) as RequestOf<Name>;
}

export function watchRequestOf(
  args: GraphqlForm<StreamRequestOf<'Watch'>>,
): StreamRequestOf<'Watch'> {
  return messageOf(streamOf('Watch').request, args) as unknown as StreamRequestOf<'Watch'>;
}

/** The resolver of a field of a reply. If the field holds a function, the resolver returns its result. */
export function replyField(name: string): (reply: Fields) => unknown {
  const snakeCaseName = protoName(name);
  return (reply) => {
    const value = reply[name] ?? reply[snakeCaseName];
    return typeof value === 'function' ? (value as () => unknown)() : value;
  };
}

export function tagsOf(tags: Readonly<Record<string, string>> = {}): readonly Tag[] {
  return Object.entries(tags).map(([name, value]) => ({ name, value }));
}

export interface Tag {
  readonly name: string;
  readonly value: string;
}

/** Rejects a lone surrogate: it has no UTF-8 form, and another character would be stored instead. */
export function checkedText(text: string): string {
  return text.isWellFormed() ? text : refuse('A string contains half of a surrogate pair.');
}

function messageOf(schema: MessageSchema, args: Fields): Fields {
  const message = newMessage(schema) as Record<string, unknown>;
  const fields = fieldsOf(schema);
  // A message has far more fields than a request gives.
  for (const given in args) {
    const field = fields.get(given);
    // An explicit null counts as an absent argument.
    const value = args[given] ?? undefined;
    if (field === undefined || value === undefined) continue;
    const { name, type, rule, mark } = field;
    const fault = mark === 'NAMESPACE' ? valueFault(mark, value) : undefined;
    if (fault !== undefined) refuse(`${given} ${fault}.`, name);
    if (rule === 'map') message[name] = mapOf(value as readonly Tag[]);
    else if (rule === 'list')
      message[name] = (value as unknown[]).map((each, index) =>
        convertField(type, each, name, index),
      );
    else message[name] = convertField(type, value, name);
  }
  return message;
}

type Field = MessageSchema['fields'][number];

const fieldsByGraphqlName = new WeakMap<MessageSchema, ReadonlyMap<string, Field>>();

/** The fields of a message, by their names in GraphQL. */
export function fieldsOf(schema: MessageSchema): ReadonlyMap<string, Field> {
  return fieldsByGraphqlName.getOrInsertComputed(schema, mapFields);
}

function mapFields({ fields }: MessageSchema): ReadonlyMap<string, Field> {
  return new Map(fields.map((field) => [graphqlName(field.name), field]));
}

function convertField(type: Field['type'], value: unknown, name: string, index?: number): unknown {
  try {
    return convertValue(type, value, name);
  } catch (error) {
    throw located(error, name, index);
  }
}

/** Puts the field `name`, or its item at `index`, in front of the path that a refusal names. */
export function located(error: unknown, name: string, index?: number): unknown {
  if (!(error instanceof FailureException)) return error;
  const path = index === undefined ? name : `${name}[${index}]`;
  return new FailureException(withinField(error.failure, path));
}

function convertValue(type: Field['type'], value: unknown, name: string): unknown {
  // Message and enum types are objects. A scalar type is just its name.
  if (typeof type === 'object') {
    return type.is === 'message' ? messageOf(type, value as Fields) : value;
  }
  if (name === 'time' && value === '') refuse('time is empty: leave it out to read the present.');
  if (typeof value === 'string') return checkedText(value);
  if (typeof value !== 'number') return value;
  // `shown` describes the allowed range in words, for the error message.
  const { min, max, shown } = numberRange(type);
  return value >= min && value <= max ? value : refuse(`${graphqlName(name)} is ${shown}.`);
}

function mapOf(tags: readonly Tag[]): Readonly<Record<string, string>> {
  const names = new Set(tags.map(({ name }) => name));
  if (names.size < tags.length) refuse('A tag is given twice.');
  return Object.fromEntries(tags.map(({ name, value }) => [checkedText(name), checkedText(value)]));
}

function graphqlName(snakeCaseName: string): string {
  return snakeCaseName.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

export function protoName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
