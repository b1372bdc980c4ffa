/** The variants of a request: each has one field, at any depth, at an extreme value. */
import type { MessageSchema } from '@kvstore/api';
import type { Method } from '@kvstore/features/etcd/api';

export type Message = Readonly<Record<string, unknown>>;

/** A field of our API or of etcd's. */
export interface Field {
  readonly name: string;
  readonly number: number;
  readonly kind: 'integer' | 'double' | 'bool' | 'enum' | 'text' | 'bytes' | 'map' | 'message';
  readonly isList: boolean;
  /** The values of an enum, by name. */
  readonly choices: ReadonlyMap<string, number>;
  /** The fields of a nested message. */
  readonly fields: readonly Field[];
}

const INTEGERS = [
  0n,
  1n,
  -1n,
  -(2n ** 53n) + 1n,
  -(2n ** 63n),
  1.5,
  ...[8n, 16n, 31n, 32n, 43n, 53n].map((bits) => 2n ** bits),
  ...[32n, 53n, 63n, 64n].map((bits) => 2n ** bits - 1n),
];
/** Longer than a frame of the bus. */
export const LONGEST_TEXT = 'a'.repeat(600_000);
const TEXTS = [
  '',
  '\0',
  'A *.>\r\n',
  'é'.repeat(128),
  '😀'.repeat(256),
  '__proto__',
  ...[255, 256, 1_024, 1_026, 70_000].map((length) => 'a'.repeat(length)),
  ...[256, 70_000].map((length) => '/'.padEnd(length, 'a')),
  '-1',
  '1.5',
  '1e999',
  '9007199254740991',
  '9007199254740992',
  '9007199254740991ms',
  '0001-01-01T00:00:00Z',
  '9999-12-31T23:59:59Z',
  LONGEST_TEXT,
];
const LIST_LENGTHS = [0, 2, 256, 1_026];
/** etcd's transactions contain transactions. */
const DEPTH_MAX = 2;

export function fieldsOf(schema: MessageSchema): Field[] {
  return schema.fields.map(({ name, number, type, rule }) => {
    const field = { name, number, isList: rule === 'list', choices: new Map(), fields: [] };
    if (rule === 'map') return { ...field, kind: 'map' };
    if (typeof type === 'string') return { ...field, kind: kindOf(type) };
    return type.is === 'enum'
      ? { ...field, kind: 'enum', choices: type.numbers }
      : { ...field, kind: 'message', fields: fieldsOf(type) };
  });
}

export function etcdFieldsOf(schema: Method['request'], depth = 0): Field[] {
  return Object.entries(schema.fields).map(
    ([name, { number, kind, isList, names, nestedSchema }]) => ({
      name,
      number,
      kind: kindOf(kind),
      isList: isList === true,
      choices: new Map(names?.map((each, i) => [each, i])),
      fields:
        nestedSchema === undefined || depth === DEPTH_MAX
          ? []
          : etcdFieldsOf(nestedSchema(), depth + 1),
    }),
  );
}

function kindOf(declared: string): Field['kind'] {
  const kinds = ['double', 'bool', 'enum', 'text', 'bytes', 'message'] as const;
  return kinds.find((kind) => kind === declared) ?? 'integer';
}

export function variantsOf(fields: readonly Field[], request: Message): Message[] {
  return fields.flatMap((field) => {
    const given = request[field.name];
    const values = field.isList ? listsOf(field, given) : valuesOf(field, given);
    return values.map((value) => ({ ...request, [field.name]: value }));
  });
}

function listsOf(field: Field, given: unknown): unknown[][] {
  const [first] = (given ?? []) as unknown[];
  const values = valuesOf(field, first);
  const repeated = LIST_LENGTHS.map((length) => Array.from({ length }, () => first ?? values[1]));
  return [...values.map((value) => [value]), ...repeated];
}

function valuesOf({ kind, choices, fields }: Field, given: unknown): readonly unknown[] {
  switch (kind) {
    case 'integer':
      return INTEGERS;
    case 'double':
      return [NaN, Infinity, Number.MAX_VALUE, -Number.MAX_VALUE, Number.MIN_VALUE];
    case 'bool':
      return [false, true];
    case 'enum':
      return [...choices.keys(), -1n, 99n, 2n ** 31n];
    case 'map':
      return TEXTS.flatMap((text) => [{ [text]: 'a' }, { a: text }]);
    case 'message':
      return [{}, ...variantsOf(fields, (given ?? {}) as Message)];
    default:
      return TEXTS;
  }
}

/** Mutates a cursor or position: cuts it, overwrites a part, or enlarges a number in it. */
export function mutationsOf(cursor: string): string[] {
  return Array.from(cursor, (_, i) => {
    const [before, after] = [cursor.slice(0, i), cursor.slice(i + 1)];
    return [before, ...['_', 'f', '0', '9'.repeat(16)].map((part) => before + part + after)];
  }).flat();
}
