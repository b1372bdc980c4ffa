/** The two drafts of JSON Schema that are supported, and their meta-schemas, which come with ajv. */
import { Ajv } from 'ajv';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { isObject, type Json, type JsonObject, shortPointer } from '../json.ts';
import { UnusableSchema } from './normal-form.ts';

export type Draft = '2020-12' | '7';

const URIS = {
  '2020-12': 'https://json-schema.org/draft/2020-12/schema',
  '7': 'http://json-schema.org/draft-07/schema',
} as const;
const APPLICATOR_URI = 'https://json-schema.org/draft/2020-12/meta/applicator';

export const AJV_OF_DRAFT = { '2020-12': Ajv2020, '7': Ajv } as const;

/** Throws `UnusableSchema`. */
export function draftOf(schema: Json, inherited: Draft = '2020-12'): Draft {
  const named = isObject(schema) ? schema['$schema'] : undefined;
  if (named === undefined) return inherited;
  for (const draft of ['2020-12', '7'] as const) {
    if (named === URIS[draft] || named === `${URIS[draft]}#`) return draft;
  }
  throw new UnusableSchema(`$schema must be ${URIS['2020-12']} or ${URIS['7']}#`);
}

export function metaSchema(uri: string): Json | undefined {
  return new AJV_OF_DRAFT[uri === URIS['7'] ? '7' : '2020-12']().schemas[uri]?.schema;
}

/**
 * Throws `UnusableSchema` unless a schema matches its meta-schema. A schema without `$schema` may
 * also use draft 7 tuples.
 */
export function checkSyntax(schema: Json): void {
  if (typeof schema === 'boolean') return;
  if (!isObject(schema)) throw new UnusableSchema('it must be an object, true or false');
  const draft = draftOf(schema);
  // Use a new instance, because a timeout inside ajv would leave a shared instance broken.
  const ajv = new AJV_OF_DRAFT[draft]({ logger: false, validateSchema: false });
  if (!('$schema' in schema)) allowTuples(ajv);
  if (ajv.validate(URIS[draft], schema)) return;
  const { instancePath = '', keyword, message = 'is not valid' } = ajv.errors?.[0] ?? {};
  const isEmptyTuple = keyword === 'minItems' && instancePath.endsWith('/prefixItems');
  const remedy = isEmptyTuple ? ': write an empty tuple as "maxItems": 0' : '';
  throw new UnusableSchema(`${shortPointer(instancePath)} ${message}${remedy}`);
}

/**
 * Patches ajv's 2020-12 meta-schema so that it also accepts draft 7 tuples (a list in `items`). The
 * schema builder TypeBox needs this: it mixes such tuples with 2020-12 keywords, and sets no
 * `$schema`.
 */
function allowTuples(ajv: Ajv): void {
  // The applicator is the part of the meta-schema that defines the keywords which hold subschemas.
  const applicator = ajv.schemas[APPLICATOR_URI]?.schema as { readonly properties: JsonObject };
  // This reference to the whole meta-schema means "any valid schema".
  const subschema = { $dynamicRef: '#meta' };
  // The new rule for the keyword `items`: a value that is not an array must be a schema (`else`).
  // In an array, each element must be a schema (the inner `items`).
  const items = { if: { type: 'array' }, else: subschema, items: subschema };
  const properties = { ...applicator.properties, items, additionalItems: subschema };
  ajv.removeSchema(APPLICATOR_URI).addMetaSchema({ ...applicator, properties });
}
