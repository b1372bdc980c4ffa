/**
 * Adds fields that are drawn from the schema to a GraphQL document, and checks their values. A check needs only the
 * request and its answer. Fields of an object type are not drawn, because some of them are further reads.
 */
import { isDeepStrictEqual } from 'node:util';
import { crc32c } from '@kvstore/std';
import type { Dice } from '@kvstore/testing';
import * as graphql from 'graphql';
import type { Fields } from './wire.ts';

const DRAWN_PREFIX = 'drawn_';
const IDS = ['id', 'entryId'];
const VALUE_FORMS = ['value', 'text', 'json'];
const FIELDS_WITHOUT_VALUE = ['id', 'namespace', 'key', 'version', 'modRevision'];
const SMALL_PAGE_ENTRIES_MAX = 10;

/** Each selection gets up to two fields, and in half of the cases its id. */
export function withDrawnFields(
  schema: graphql.GraphQLSchema,
  query: string,
  request: Fields,
  dice: Dice,
): string {
  const types = new graphql.TypeInfo(schema);
  const visitor = graphql.visitWithTypeInfo(types, {
    SelectionSet: {
      leave(node) {
        const type = graphql.assertObjectType(types.getParentType());
        const names = Object.values(type.getFields())
          .filter((field) => graphql.isLeafType(graphql.getNamedType(field.type)))
          .map(({ name }) => name)
          .filter((name) => isFree(type.name, name, request));
        const drawn = dice.shuffled(names).slice(0, dice.below(3));
        if (dice.oneIn(2)) drawn.push(...names.filter((name) => IDS.includes(name)));
        if (drawn.includes('entryId') && names.includes('key')) drawn.push('key');
        return { ...node, selections: [...node.selections, ...drawn.map(aliasedField)] };
      },
    },
  });
  return graphql.print(graphql.visit(graphql.parse(query), visitor));
}

/** Removes the drawn fields from the `data` of an answer, and describes each wrong one. */
export function takeDrawnFields(data: unknown, request: Fields, path: string[] = []): string[] {
  if (typeof data !== 'object' || data === null) return [];
  const expected = expectedFields(data as Fields, request, path);
  return Object.entries(data).flatMap(([name, value]) => {
    if (!name.startsWith(DRAWN_PREFIX)) return takeDrawnFields(value, request, [...path, name]);
    Reflect.deleteProperty(data, name);
    const field = name.slice(DRAWN_PREFIX.length);
    if (expected[field] === undefined || isDeepStrictEqual(value, expected[field])) return [];
    const [given, wanted] = [value, expected[field]].map((it) => JSON.stringify(it).slice(0, 80));
    return [`the ${field} in ${path[0]} is wrong: ${given} instead of ${wanted}`];
  });
}

/** Whether the request needs no further read, and no memory for many copies of values, with this field. */
function isFree(type: string, field: string, request: Fields): boolean {
  if (field === 'totalCount' || request['count_only']) return false;
  // The ids of a later page take a second read.
  if (field === 'id' && request['cursor']) return false;
  if (type === 'Entry' && request['keys_only']) return FIELDS_WITHOUT_VALUE.includes(field);
  if (type === 'Lock' || !VALUE_FORMS.includes(field)) return true;
  const isWatch = 'current' in request;
  return !isWatch && ('key' in request || Number(request['limit']) <= SMALL_PAGE_ENTRIES_MAX);
}

function aliasedField(name: string): graphql.FieldNode {
  const { FIELD, NAME } = graphql.Kind;
  const alias = { kind: NAME, value: DRAWN_PREFIX + name } as const;
  return { kind: FIELD, alias, name: { kind: NAME, value: name } };
}

/** A field is undefined if this object does not determine it. Its `value` is the alias of `text`. */
function expectedFields(object: Fields, request: Fields, path: readonly string[]): Fields {
  const { namespace = 'default', revision, time } = request as Record<string, string | undefined>;
  const { value: text, modRevision, error } = object;
  const key = String(object['key'] ?? object[`${DRAWN_PREFIX}key`] ?? request['key']);
  // The `time` of a watch is only its start.
  const isPast =
    path[0] === 'watch' ? path.includes('previous') : path[0] === 'history' || revision || time;
  const version = isPast ? `@${Number(modRevision)}` : '';
  return {
    namespace,
    id: modRevision === undefined ? undefined : `${namespace}${version}/${key}`,
    entryId: error ? null : `${namespace}/${key}`,
    ...(text === null && { value: null, text, json: null }),
    ...(typeof text === 'string' && {
      value: Buffer.from(text).toString('base64'),
      text,
      json: parsedOrNull(text),
      checksum: `crc32c:${crc32c(Buffer.from(text)).toString(16).padStart(8, '0')}`,
    }),
  };
}

function parsedOrNull(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
