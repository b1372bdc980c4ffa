/**
 * The one form in which schemas are compiled and compared: JSON Schema 2020-12 with only the keywords that constrain
 * a value. Each `$ref` is the name of a definition, and a schema without constraints is `true`.
 */
import { isObject, type Json, type JsonNumber, type JsonObject } from '../json.ts';

export type Subschema = boolean | Keywords;
type ByName = Readonly<Record<string, Subschema>>;

export type Keywords = JsonObject & {
  readonly $ref?: string;
  readonly allOf?: readonly Subschema[];
  readonly anyOf?: readonly Subschema[];
  readonly oneOf?: readonly Subschema[];
  readonly not?: Subschema;
  readonly if?: Subschema;
  readonly then?: Subschema;
  readonly else?: Subschema;
  readonly dependentSchemas?: ByName;
  readonly type?: readonly string[];
  readonly enum?: readonly Json[];
  readonly multipleOf?: JsonNumber;
  readonly required?: readonly string[];
  readonly properties?: ByName;
  readonly patternProperties?: ByName;
  readonly additionalProperties?: Subschema;
  readonly unevaluatedProperties?: Subschema;
  readonly propertyNames?: Subschema;
  readonly prefixItems?: readonly Subschema[];
  readonly items?: Subschema;
  readonly contains?: Subschema;
  readonly unevaluatedItems?: Subschema;
};

export type Definitions = ReadonlyMap<string, Subschema>;

export interface NormalForm {
  readonly root: Subschema;
  readonly definitions: Definitions;
}

/** The message says why a schema is refused. */
export class UnusableSchema extends Error {}

export const LOWER_BOUNDS = [
  'minimum',
  'exclusiveMinimum',
  'minLength',
  'minItems',
  'minProperties',
];
export const UPPER_BOUNDS = [
  'maximum',
  'exclusiveMaximum',
  'maxLength',
  'maxItems',
  'maxProperties',
];

/** Keywords whose subschemas apply to the value itself, not to its properties or items. */
export const IN_PLACE_APPLICATORS = [
  'allOf',
  'anyOf',
  'oneOf',
  'not',
  'if',
  'then',
  'else',
  'dependentSchemas',
];
/** All keywords that apply subschemas. */
export const APPLICATORS = [
  ...IN_PLACE_APPLICATORS,
  'properties',
  'patternProperties',
  'additionalProperties',
  'unevaluatedProperties',
  'propertyNames',
  'prefixItems',
  'items',
  'contains',
  'unevaluatedItems',
];

/** Keywords whose value is a map by name. Some occur only in schemas that are not normalized yet. */
const MAP_VALUED_KEYWORDS = new Set([
  'properties',
  'patternProperties',
  'dependentSchemas',
  'dependentRequired',
  'dependencies',
  '$defs',
  'definitions',
]);

/** Whether the value of a keyword is a list or a map of subschemas, and not a single one. */
export function isCollection(
  keyword: string,
  value: Json | undefined,
): value is JsonObject | readonly Json[] {
  return Array.isArray(value) || (MAP_VALUED_KEYWORDS.has(keyword) && isObject(value));
}

export function subschemasOf(schema: Keywords, keywords: readonly string[]): readonly Subschema[] {
  return keywords.flatMap((keyword) => {
    const value = schema[keyword] ?? [];
    return (isCollection(keyword, value) ? Object.values(value) : [value]) as Subschema[];
  });
}

/** Returns the target of a schema's `$ref`, or `true` if it has no `$ref`. */
export function refTargetOrTrue({ $ref }: Keywords, definitions: Definitions): Subschema {
  return $ref === undefined ? true : (definitions.get($ref) as Subschema);
}
