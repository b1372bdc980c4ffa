/**
 * The references of a schema. Only JSON pointers into the schema itself are allowed, so nothing is ever fetched. A
 * schema may refer to itself for a part of the value, as a tree does. For the same value it would never end.
 */
import { below, isObject, type Json, type JsonObject, shortName } from './json.ts';

/** Subschemas that one value is checked against, with references expanded. */
const EXPANDED_MAX = 10_000;

/** Keywords whose subschemas apply to the same value, and those that apply to its parts or to nothing. */
const SAME_VALUE = [
  'allOf',
  'anyOf',
  'oneOf',
  'not',
  'if',
  'then',
  'else',
  'dependentSchemas',
  'dependencies',
];
const OTHER_VALUE = [
  ...['properties', 'patternProperties', 'additionalProperties', 'unevaluatedProperties'],
  ...['propertyNames', 'items', 'prefixItems', 'additionalItems', 'unevaluatedItems', 'contains'],
  ...['$defs', 'definitions'],
];
/** Keywords with subschemas by name. */
const BY_NAME = new Set([
  ...['properties', 'patternProperties', 'dependentSchemas', 'dependencies'],
  ...['$defs', 'definitions'],
]);
/** They change what a reference means. `$async` is ajv's, and would make every value pass. */
const UNSUPPORTED = ['$dynamicRef', '$recursiveRef', '$async'];

type Placed = readonly [schema: JsonObject, pointer: string];

class Unsafe extends Error {}

/** Undefined unless `reference` is a pointer to something in `root`. */
export function resolve(root: Json, reference: string): Json | undefined {
  if (reference !== '#' && !reference.startsWith('#/')) return undefined;
  let found: Json | undefined = root;
  for (const part of reference.split('/').slice(1)) {
    const name = decodeURIComponent(part).replaceAll('~1', '/').replaceAll('~0', '~');
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, name))
      return undefined;
    found = (found as JsonObject)[name];
  }
  return found;
}

/** Returns why the references of a schema cannot be followed. */
export function unsafeReference(root: Json): string | undefined {
  /** Undefined while its own subschemas are being counted. */
  const sizes = new Map<JsonObject, number | undefined>();
  const pending: Placed[] = isObject(root) ? [[root, '#']] : [];
  const sizeOf = ([schema, pointer]: Placed): number => {
    const place = shortName(pointer, 256);
    const known = sizes.get(schema);
    if (known !== undefined) return known;
    if (sizes.has(schema))
      throw new Unsafe(`${place} refers to itself for the same value: $ref has a cycle`);
    sizes.set(schema, undefined);
    const unsupported = [...UNSUPPORTED, ...(schema === root ? [] : ['$id'])].find(
      (each) => each in schema,
    );
    if (unsupported !== undefined) {
      throw new Unsafe(
        `${unsupported} at ${place} is not supported: use $ref with a pointer such as #/$defs/name`,
      );
    }
    pending.push(...subschemas([schema, pointer], OTHER_VALUE));
    const inner = [
      ...subschemas([schema, pointer], SAME_VALUE),
      ...referredBy(root, schema, place),
    ];
    const size = inner.reduce((sum, each) => sum + sizeOf(each), 1);
    if (size > EXPANDED_MAX) {
      throw new Unsafe(`${place} expands to more than ${EXPANDED_MAX} subschemas for one value`);
    }
    sizes.set(schema, size);
    return size;
  };
  try {
    for (const each of pending) sizeOf(each);
    return undefined;
  } catch (error) {
    if (error instanceof Unsafe) return error.message;
    throw error;
  }
}

function referredBy(root: Json, { $ref: reference }: JsonObject, place: string): readonly Placed[] {
  if (typeof reference !== 'string') return [];
  const target = resolve(root, reference);
  if (target !== undefined) return isObject(target) ? [[target, reference]] : [];
  throw new Unsafe(
    `$ref ${JSON.stringify(shortName(reference))} at ${place} is not a pointer to a part of this schema, such as #/$defs/name: remote references are not fetched`,
  );
}

function subschemas([schema, pointer]: Placed, keywords: readonly string[]): readonly Placed[] {
  return keywords.flatMap((keyword) => {
    const [inner, at] = [schema[keyword], below(pointer, keyword)];
    if (typeof inner !== 'object' || inner === null) return [];
    if (isObject(inner) && !BY_NAME.has(keyword)) return [[inner, at] as const];
    return Object.entries(inner).flatMap(([name, each]): Placed[] =>
      isObject(each) ? [[each, below(at, name)]] : [],
    );
  });
}
