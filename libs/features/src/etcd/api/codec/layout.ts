/**
 * The declaration of a message, prepared for the codecs, and the helpers that their decoders share.
 */
import { FailureException } from '@kvstore/contract';
import { EtcdErrors } from '../errors.ts';
import { defaultMessage, type Field, type Schema } from '../schema.ts';

export type Message = Record<string, unknown>;

/** One field of a message. */
export interface FieldLayout extends Pick<Field, 'number' | 'kind'> {
  readonly name: string;
  readonly isList: boolean;
  /** For an enum field, the names of the enum's values by number. */
  readonly names: readonly string[];
  /** The layout of a nested message. */
  nestedLayout: Layout | undefined;
}

export interface Layout {
  readonly schema: Schema;
  readonly fields: readonly FieldLayout[];
  readonly byNumber: readonly (FieldLayout | undefined)[];
  /** Fields by declared name and by lowerCamelCase name. */
  readonly byName: ReadonlyMap<string, FieldLayout>;
  /** Every field with its default. */
  readonly defaults: Readonly<Message>;
}

const DEPTH_MAX = 64;
/** Limit on nested messages in a request, far above what a valid transaction needs. */
const MESSAGES_MAX = 16_384;

const layouts = new Map<Schema, Layout>();

export function layoutOf(schema: Schema): Layout {
  const known = layouts.get(schema);
  if (known !== undefined) return known;
  const fields = Object.entries(schema.fields).map(
    ([name, { number, kind, isList = false, names = [] }]): FieldLayout => ({
      name,
      number,
      kind,
      isList,
      names,
      nestedLayout: undefined,
    }),
  );
  const byNumber: FieldLayout[] = [];
  for (const field of fields) byNumber[field.number] = field;
  const layout: Layout = {
    schema,
    fields,
    byNumber,
    byName: new Map(
      fields.flatMap((field) =>
        [field.name, camelCase(field.name)].map((name) => [name, field] as const),
      ),
    ),
    defaults: defaultMessage(schema) as Message,
  };
  // The layout is cached first, because its fields may refer back to it.
  layouts.set(schema, layout);
  for (const field of fields) {
    const nested = schema.fields[field.name]?.nestedSchema?.();
    field.nestedLayout = nested && layoutOf(nested);
  }
  return layout;
}

/**
 * Sets a field, or appends to it if it is a list. In a oneof, the other fields are reset. The
 * default empty list is shared, so the first item replaces it with a new list.
 */
export function setField(
  message: Message,
  layout: Layout,
  field: FieldLayout,
  value: unknown,
): void {
  const { name } = field;
  if (layout.schema.isOneOf) Object.assign(message, layout.defaults);
  if (!field.isList) message[name] = value;
  else if (message[name] === layout.defaults[name]) message[name] = [value];
  else (message[name] as unknown[]).push(value);
}

/** Bounds the stack and the memory that one request takes. */
export class NestingLimit {
  readonly #messagesMax: number;
  #count = 0;

  constructor(messagesMax = MESSAGES_MAX) {
    this.#messagesMax = messagesMax;
  }

  /** Counts one nested message. Throws `FailureException`. */
  countMessage(depth: number): void {
    if (depth > DEPTH_MAX || ++this.#count > this.#messagesMax)
      throw new FailureException(EtcdErrors.tooManyOperations);
  }
}

function camelCase(name: string): string {
  return name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase());
}
