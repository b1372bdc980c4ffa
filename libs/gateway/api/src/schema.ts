/**
 * The types that describe messages and operations. `gen/operations.ts` holds the descriptions, and
 * the codecs read them.
 */
import type { Mark, Marks } from './marks.ts';

/**
 * A `time` is a google.protobuf.Timestamp, which handlers see as milliseconds since 1970. A
 * `double` is finite, because JSON has no NaN or infinity. All other numbers are integers up to
 * 2^53-1.
 */
export type ScalarKind =
  'text' | 'bytes' | 'bool' | 'uint32' | 'uint64' | 'int64' | 'double' | 'time';

export interface EnumSchema {
  readonly is: 'enum';
  readonly name: string;
  readonly numbers: ReadonlyMap<string, number>;
  readonly names: ReadonlyMap<number, string>;
}

export interface FieldSchema {
  readonly name: string;
  readonly number: number;
  readonly type: ScalarKind | EnumSchema | MessageSchema;
  /**
   * How many values the field has, and what its absence means.
   *   - `one`: a single value, which is the type's default if the field is absent.
   *   - `required`: like `one`, but mandatory in JSON.
   *   - `optional`: a single value, or undefined if the field is absent.
   *   - `list`: any number of values.
   *   - `map`: maps strings to strings.
   */
  readonly rule: 'one' | 'required' | 'optional' | 'list' | 'map';
  readonly mark?: Mark | undefined;
}

/** `M`: the message as handlers see it. */
export interface MessageSchema<M = unknown> {
  readonly is: 'message';
  readonly name: string;
  /** In the order of the declaration. */
  readonly fields: readonly FieldSchema[];
  readonly byNumber: ReadonlyMap<number, FieldSchema>;
  readonly byName: ReadonlyMap<string, FieldSchema>;
  readonly marks: Marks;
  /** Whether any field has the type `bytes`. In JSON, such a message also accepts the field `encoding`. */
  readonly hasBytes: boolean;
  /**
   * Creates an empty message. Generated for messages that occur many times in a request, because an
   * object literal is much faster than a loop over `fields`.
   */
  readonly create: (() => object) | undefined;
  /** Phantom field that ties the schema to its type. Never set at run time. */
  readonly message?: M;
}

export interface Route {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE' | 'PATCH';
  /** As in google.api.http: `{node}` is one segment, `{key=**}` the rest of the path. */
  readonly path: string;
  /**
   * The request field sent as the HTTP body. `*` means all fields that are not in the path; empty
   * means no body.
   */
  readonly body: string;
  /** The reply field sent as the HTTP body. Empty means the whole reply. */
  readonly answer: string;
}

export interface Operation<Request = unknown, Reply = unknown> {
  readonly name: string;
  /** The gRPC method path. */
  readonly path: string;
  readonly routes: readonly Route[];
  readonly request: MessageSchema<Request>;
  readonly reply: MessageSchema<Reply>;
}

/** Documentation taken from the comments of the API declaration. */
export interface DeclarationTexts {
  /**
   * Comments, keyed by the element that they document: `List`, `ListRequest`, `ListRequest.limit`,
   * `Consistency.LEASE`.
   */
  readonly comments: Readonly<Record<string, string>>;
  /** Example JSON requests, keyed by method name. They work unchanged when run in order. */
  readonly examples: Readonly<Record<string, readonly Readonly<Record<string, unknown>>[]>>;
}

/** A proto file, for reflection. */
export interface FileDescriptor {
  /** The file's import path. */
  readonly name: string;
  readonly dependencies: readonly string[];
  /** Full names of the file's declarations, services first. */
  readonly symbols: readonly string[];
  /** The file's encoded google.protobuf.FileDescriptorProto. */
  readonly base64: string;
}

export function enumeration(name: string, values: Readonly<Record<string, number>>): EnumSchema {
  const entries = Object.entries(values);
  const names = new Map(entries.map(([value, number]) => [number, value]));
  return { is: 'enum', name, numbers: new Map(entries), names };
}

/** The name, number, type, rule and mark of a field. */
type FieldRow = readonly [string, number, FieldSchema['type'], FieldSchema['rule'], Mark?];

export function message(
  name: string,
  rows: readonly FieldRow[],
  create?: () => object,
): MessageSchema {
  const fields = rows.map(([field, number, type, rule, mark]) => ({
    name: field,
    number,
    type,
    rule,
    mark,
  }));
  return {
    is: 'message',
    name,
    fields,
    byNumber: new Map(fields.map((field) => [field.number, field])),
    byName: new Map(fields.map((field) => [field.name, field])),
    marks: marksOf(fields),
    hasBytes: fields.some((field) => field.type === 'bytes'),
    create,
  };
}

function marksOf(fields: readonly FieldSchema[]): Marks {
  return fields.flatMap(({ name, mark, type }) => {
    const members = typeof type === 'object' && type.is === 'message' ? type.marks : [];
    return mark !== undefined || members.length > 0 ? { name, mark, members } : [];
  });
}
