/**
 * Rewrites each JSON Schema constraint in one canonical form, normally that of draft 2020-12. Where
 * the validator, ajv, implements that form incorrectly, an equivalent form is used.
 */
import { isObject, type Json, type JsonObject } from '../json.ts';
import type { Keywords, Subschema } from './normal-form.ts';

/** In JSON Schema, `true` is the schema that every value satisfies. */
const ACCEPT_ALL = true;

/**
 * Rewrites the keywords of one schema object, whose subschemas are already normalized. In `given`,
 * the values of `$ref` and `$dynamicRef` are objects `{ $ref: name }`, and every dependency is a
 * subschema. `define` stores a subschema as a definition, and returns a reference to it.
 */
export function canonicalizeKeywords(
  given: JsonObject,
  define: (schema: Subschema) => Keywords,
): Subschema {
  const {
    $ref,
    $dynamicRef,
    type,
    nullable,
    const: constValue,
    dependencies,
    dependentRequired,
    additionalItems,
    contains,
    minContains,
    maxContains,
    ...rest
  } = given;
  const schema: Record<string, Json | undefined> = rest;
  const addToAllOf = (part: Json): void => {
    schema['allOf'] = [schema['allOf'] ?? [], part].flat();
  };
  // Merges `part` into the schema. If that would overwrite a keyword, `part` goes into `allOf`
  // instead.
  const add = (part: JsonObject): void => {
    if (Object.keys(part).some((keyword) => keyword in schema)) addToAllOf(part);
    else Object.assign(schema, part);
  };

  for (const reference of [$ref, $dynamicRef]) if (isObject(reference)) add(reference);
  if (type !== undefined) {
    // `{ type: 'string', nullable: true }` becomes `{ type: ['string', 'null'] }`.
    const nullType = nullable === true ? ['null'] : [];
    add({ type: [...new Set([type, nullType].flat())] });
  }
  if (constValue !== undefined) add({ enum: [constValue] });
  // The dependencies are already subschemas (see above), so both keywords become
  // `dependentSchemas`.
  for (const dependentSchemas of [dependencies, dependentRequired]) {
    if (dependentSchemas !== undefined) add({ dependentSchemas });
  }
  const { items, properties, patternProperties } = schema;
  // Older drafts describe a tuple with an array in `items`, plus `additionalItems`. Draft 2020-12
  // calls these keywords `prefixItems` and `items`.
  if (Array.isArray(items)) {
    delete schema['items'];
    add(withoutUndefined({ prefixItems: items, items: additionalItems }));
  }
  // ajv wrongly lets an empty array pass `contains` next to `prefixItems`, or inside a loop of its
  // generated code. Moving `contains` into its own definition avoids both cases.
  if (contains !== undefined)
    addToAllOf(define(withoutUndefined({ contains, minContains, maxContains })));
  // ajv skips a member named `__proto__` in `properties` and `patternProperties`. So repeat its
  // subschema in `patternProperties`, under a pattern that matches the same names.
  const repeatProtoMember = (members: Json | undefined, pattern: string): void => {
    if (!isObject(members) || !Object.hasOwn(members, '__proto__')) return;
    const patterns = (schema['patternProperties'] ?? {}) as JsonObject;
    // Keep any subschema that this pattern already has.
    const allOf = [define(members['__proto__'] as Subschema), patterns[pattern] ?? ACCEPT_ALL];
    schema['patternProperties'] = { ...patterns, [pattern]: { allOf } };
  };
  repeatProtoMember(properties, '^(?:__proto__)$');
  repeatProtoMember(patternProperties, '(?:__proto__)');
  return Object.keys(schema).length === 0 ? ACCEPT_ALL : schema;
}

function withoutUndefined(schema: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(schema).filter(([, value]) => value !== undefined));
}
