/** How messages and operations are described: what `gen/operations.ts` consists of, and what the codecs read. */

/**
 * `time`: google.protobuf.Timestamp, milliseconds since 1970 here. A `double` is finite, because JSON has no others. All
 * other numbers are integers up to 2^53-1.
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
   * `one`: at its default when it was not sent; `required`: that too, but JSON must have it; `optional`: undefined when
   * it was not sent; `map`: of texts by text.
   */
  readonly rule: 'one' | 'required' | 'optional' | 'list' | 'map';
}

/** `M`: the message as handlers see it. */
export interface MessageSchema<M = unknown> {
  readonly is: 'message';
  readonly name: string;
  /** In the order of the declaration. */
  readonly fields: readonly FieldSchema[];
  readonly byNumber: ReadonlyMap<number, FieldSchema>;
  readonly byName: ReadonlyMap<string, FieldSchema>;
  readonly hasBytes: boolean;
  /** Generated for what requests have many of: a literal is much faster than a loop over `fields`. */
  readonly create: (() => object) | undefined;
  /** Never there: it ties the schema to its type. */
  readonly message?: M;
}

export interface Route {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE' | 'PATCH';
  /** As in google.api.http: `{node}` is one segment, `{key=**}` the rest of the path. */
  readonly path: string;
  /** The field that is the body; `*`: an object of all that the path does not have; empty: no body. */
  readonly body: string;
  /** The field that is the answer; empty: the whole reply. */
  readonly answer: string;
}

export interface Operation<Request = unknown, Reply = unknown> {
  readonly name: string;
  /** Of gRPC. */
  readonly path: string;
  readonly routes: readonly Route[];
  readonly request: MessageSchema<Request>;
  readonly reply: MessageSchema<Reply>;
}

/** What the comments of the declaration say. */
export interface DeclarationTexts {
  /** By what they stand at: `List`, `ListRequest`, `ListRequest.limit`, `Consistency.LEASE`. */
  readonly comments: Readonly<Record<string, string>>;
  /** Requests by the name of the method, as JSON has them: each works as it stands, after those before it. */
  readonly examples: Readonly<Record<string, readonly Readonly<Record<string, unknown>>[]>>;
}

/** A proto file, for reflection. */
export interface FileDescriptor {
  /** As others import it. */
  readonly name: string;
  readonly dependencies: readonly string[];
  /** Full names of what it declares, services first. */
  readonly symbols: readonly string[];
  /** google.protobuf.FileDescriptorProto. */
  readonly base64: string;
}

export function enumeration(name: string, values: Readonly<Record<string, number>>): EnumSchema {
  const entries = Object.entries(values);
  const names = new Map(entries.map(([value, number]) => [number, value]));
  return { is: 'enum', name, numbers: new Map(entries), names };
}

type FieldRow = readonly [string, number, FieldSchema['type'], FieldSchema['rule']];

export function message(
  name: string,
  rows: readonly FieldRow[],
  create?: () => object,
): MessageSchema {
  const fields = rows.map(([field, number, type, rule]) => ({ name: field, number, type, rule }));
  return {
    is: 'message',
    name,
    fields,
    byNumber: new Map(fields.map((field) => [field.number, field])),
    byName: new Map(fields.map((field) => [field.name, field])),
    hasBytes: fields.some((field) => field.type === 'bytes'),
    create,
  };
}
