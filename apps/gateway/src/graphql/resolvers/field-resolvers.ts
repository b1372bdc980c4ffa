/** Resolvers for schema fields that have no direct counterpart in the reply messages. */
import { isUtf8 } from 'node:buffer';
import { Limits } from '@kvstore/contract';
import { checksumOf, readStoredJson, parseJsonPointer, valueAt } from '@kvstore/service';
import { parseExactJson } from '@kvstore/std';
import type { GraphQLFieldResolver } from 'graphql';
import type { GraphqlContext } from '../graphql-context.ts';
import { tagsOf } from '../messages.ts';
import type { ValueRoom } from '../value-room.ts';
import { asPastVersion, entryId, type KeyLocation, readWrittenEntry } from './entry-identity.ts';

/**
 * The context that the value resolvers need:
 *   - `countValue` enforces the limit on the total size of an answer's values.
 *   - `text` is the object that builds the answer's JSON text. Subscription events have none. It is
 *     unrelated to the GraphQL field `text`.
 */
type ValueContext = Pick<ValueRoom, 'countValue'> & Partial<Pick<GraphqlContext, 'text'>>;

/** Longer values are parsed in their own event loop turn, except in subscription events. */
const QUICK_JSON_BYTES_MAX = 32 * 1024;
/** The memory of one parsed array, object or member. */
const JSON_NODE_BYTES = 64;
const [COMMA, BRACKET, BRACE] = Buffer.from(',[{');

interface StoredValue {
  readonly value?: Uint8Array;
  readonly checksum?: string;
  readonly content_encoding?: string;
  readonly tags?: Readonly<Record<string, string>>;
}

interface ItemResult {
  readonly status: string;
  readonly code?: string;
  readonly detail?: string;
  readonly index?: string;
}

interface WriteResult extends KeyLocation {
  readonly type?: string;
  readonly status?: string;
  readonly revision?: number;
  readonly mod_revision?: number;
}

/**
 * Creates a resolver that reads back the written entry. `revisionOf` returns undefined for a result
 * that wrote nothing.
 */
const writtenEntryResolver =
  (
    revisionOf: (result: WriteResult) => number | undefined,
  ): GraphQLFieldResolver<WriteResult, GraphqlContext> =>
  (result, _args, context, info) =>
    readWrittenEntry(result, revisionOf(result), context, info);

const errorOfItem = ({ status, code, detail, index }: ItemResult): object | null =>
  status === 'error' ? { code, detail, index } : null;

/**
 * Resolvers for a stored value as base64, text or JSON. To avoid copying a large value, `defer` may
 * return a placeholder, which is expanded when the answer is sent.
 */
const valueFields = {
  value: ({ value }: StoredValue, _args: unknown, context: ValueContext) => {
    context.countValue(value?.length ?? 0);
    return value && (context.text?.defer(value, 'base64') ?? value);
  },
  text: ({ value }: StoredValue, _args: unknown, context: ValueContext) => {
    if (value === undefined || !isUtf8(value)) return null;
    context.countValue(value.length);
    return (
      context.text?.defer(value, 'utf8') ??
      Buffer.from(value.buffer, value.byteOffset, value.length).toString('utf8')
    );
  },
  json: (
    { value, content_encoding: coding }: StoredValue,
    { pointer }: { readonly pointer?: string | null },
    context: ValueContext,
  ) => {
    const pointerPath = parseJsonPointer(pointer ?? '', 'pointer');
    if (value === undefined) return null;
    // Count the whole value even if `pointer` selects only a part, because the whole value is
    // parsed.
    context.countValue(value.length);
    const stored = { value, chunks: undefined, contentEncoding: coding || undefined };
    const select = (): unknown => {
      const read = readStoredJson(stored, parseExactJson);
      // On failure, `readStoredJson` returns the reason as a string.
      return typeof read === 'string' ? null : valueAt(read.json, pointerPath);
    };
    if (value.length <= QUICK_JSON_BYTES_MAX || context.text === undefined) return select();
    return context.text.runLongStep(parsedBytesOf(value), select);
  },
};

/** An estimate of the memory that parsing takes: the text, its strings, and its nodes. */
function parsedBytesOf(json: Uint8Array): number {
  // Up to this size, the memory budget has enough slack for the nodes, so they are not counted.
  if (json.length <= Limits.inlineBytesMax) return 2 * json.length;
  let nodes = 0;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (byte === COMMA || byte === BRACKET || byte === BRACE) nodes += 1;
  }
  return 2 * json.length + nodes * JSON_NODE_BYTES;
}

/**
 * The resolvers by GraphQL type. `Removal` and `KeyEventType` are enums, whose names are mapped to
 * the values in the reply messages.
 */
export const fieldResolvers = {
  Removal: { DELETE: 'delete', EXPIRE: 'expire' },
  Entry: {
    id: entryId,
    ...valueFields,
    checksum: ({ value, checksum }: StoredValue) => checksum ?? (value && checksumOf(value)),
    tags: ({ tags }: StoredValue) => tagsOf(tags),
  },
  KeyEventType: { PUT: 'put', DELETE: 'delete', EXPIRE: 'expire' },
  KeyEvent: {
    ...valueFields,
    // True if the key still exists, but has left the result of a live query.
    left: ({ left = false }: { readonly left?: boolean }) => left,
    tags: ({ tags }: StoredValue) => tagsOf(tags),
    entryId,
    // `asPastVersion` marks the entry as an old version, so that its id differs from that of the current
    // one.
    previous: ({ previous }: { readonly previous?: object }) => previous && asPastVersion(previous),
  },
  GraphNode: { name: ({ id }: { readonly id: string }) => id },
  Lock: valueFields,
  PutPayload: { entry: writtenEntryResolver(({ revision }) => revision) },
  DeletePayload: { entryId },
  BatchPutResult: {
    error: errorOfItem,
    entry: writtenEntryResolver(({ mod_revision: revision }) => revision),
  },
  BatchDeleteResult: {
    error: errorOfItem,
    entryId: (result: WriteResult) => (result.status === 'ok' ? entryId(result) : null),
  },
  OperationResult: {
    type: ({ type }: { readonly type: string }) => type.toUpperCase(),
    written: writtenEntryResolver(({ type, revision }) =>
      type === 'put' || type === 'add' ? revision : undefined,
    ),
    entryId,
  },
};
