/**
 * The compatibility check compares two JSON Schemas part by part. For that, this file flattens a
 * schema into a list of constraints that must all hold, with `$ref` and `allOf` resolved. A
 * constraint is one keyword, such as `minimum`, or a group of keywords that depend on each other,
 * such as `if`, `then` and `else`.
 */
import { isExactNumber } from '@kvstore/std';
import type { Json } from '../json.ts';
import { canonical } from '../keywords/equality.ts';
import {
  type Definitions,
  type Keywords,
  refTargetOrTrue,
  type Subschema,
} from '../normalize/normal-form.ts';

export interface Constraint {
  /** The keyword itself or, for a group, the keyword that names the group in `GROUP_BY_KEYWORD`. */
  readonly kind: string;
  readonly keywords: Keywords;
}

export type Constraints = readonly Constraint[];

const GROUP_BY_KEYWORD = new Map([
  ['patternProperties', 'properties'],
  ['additionalProperties', 'properties'],
  ['prefixItems', 'items'],
  ['then', 'if'],
  ['else', 'if'],
  ['minContains', 'contains'],
  ['maxContains', 'contains'],
]);
/**
 * In this list, `number` stands only for non-integers, so that the types are disjoint. In a
 * schema's `type` keyword, `number` includes integers.
 */
const TYPES = ['null', 'boolean', 'number', 'integer', 'string', 'array', 'object'];

export function constraintsOf(schema: Subschema, definitions: Definitions): Constraints {
  // The schema `false` matches nothing, which is expressed as an empty list of types.
  if (typeof schema === 'boolean') return schema ? [] : [{ kind: 'type', keywords: { type: [] } }];
  const groups = new Map<string, Keywords>();
  for (const [keyword, value] of Object.entries(schema)) {
    if (keyword === '$ref' || keyword === 'allOf') continue;
    const kind = GROUP_BY_KEYWORD.get(keyword) ?? keyword;
    // An `unevaluated*` keyword depends on all its sibling keywords, so its group is the whole
    // schema.
    groups.set(
      kind,
      kind.startsWith('unevaluated') ? schema : { ...groups.get(kind), [keyword]: value },
    );
  }
  // `refTargetOrTrue` returns the target of `$ref`, or the schema `true` if there is no `$ref`.
  const inner = [refTargetOrTrue(schema, definitions), ...(schema.allOf ?? [])];
  return [
    ...Array.from(groups, ([kind, keywords]) => foldLiterals({ kind, keywords }, definitions)),
    ...inner.flatMap((each) => constraintsOf(each, definitions)),
  ];
}

export function keywordsOfKind(constraints: Constraints, kind: string): readonly Keywords[] {
  return constraints.filter((each) => each.kind === kind).map(({ keywords }) => keywords);
}

/** The branches of `anyOf` or `oneOf`. Undefined for any other constraint. */
export function branchesOf({ kind, keywords }: Constraint): readonly Subschema[] | undefined {
  return kind === 'anyOf' || kind === 'oneOf' ? keywords[kind] : undefined;
}

/** The types that a value may have. */
export function typesOf(constraints: Constraints): readonly string[] {
  const choices = choicesOf(constraints);
  return choices === undefined ? declaredTypes(constraints) : [...new Set(choices.map(typeOf))];
}

/**
 * Returns the "choices": a finite list that contains every value that can satisfy the constraints.
 * There is such a list if the constraints have an `enum`, or allow only null and booleans.
 * Otherwise returns undefined.
 */
export function choicesOf(constraints: Constraints): readonly Json[] | undefined {
  const types = declaredTypes(constraints);
  const lists = keywordsOfKind(constraints, 'enum').map((each) => each.enum ?? []);
  if (types.every((type) => type === 'null' || type === 'boolean')) lists.push([null, true, false]);
  const [first, ...others] = lists;
  if (first === undefined) return undefined;
  // Intersect the lists. `canonical` makes equal JSON values comparable in a set.
  const allowed = others.map((list) => new Set(list.map(canonical)));
  return first.filter(
    (value) => types.includes(typeOf(value)) && allowed.every((each) => each.has(canonical(value))),
  );
}

export function requiredOf(constraints: Constraints): readonly string[] {
  return keywordsOfKind(constraints, 'required').flatMap(({ required = [] }) => required);
}

/**
 * Splits the constraints into alternatives: one per choice, or else one per type. For example,
 * `type: [string, null]` gives a case for strings and one for null. Both keep all other keywords.
 */
export function splitIntoCases(constraints: Constraints): readonly Constraints[] {
  const replacing = (kind: string, only: Json): Constraints => [
    ...constraints.filter((each) => each.kind !== kind),
    { kind, keywords: { [kind]: [only] } },
  ];
  const choices = choicesOf(constraints);
  if (choices !== undefined) return choices.map((choice) => replacing('enum', choice));
  const types = declaredTypes(constraints);
  // A case with `type: number` also covers integers, so they need no case of their own.
  const caseTypes = types.includes('number') ? types.filter((type) => type !== 'integer') : types;
  return caseTypes.map((type) => replacing('type', type));
}

/**
 * Converts an `anyOf` of literals to an `enum`, because comparing two enums takes linear time, and
 * comparing two unions quadratic time.
 */
function foldLiterals(constraint: Constraint, definitions: Definitions): Constraint {
  if (constraint.kind !== 'anyOf') return constraint;
  const literals: Json[] = [];
  for (const branch of branchesOf(constraint) ?? []) {
    const inner = constraintsOf(branch, definitions);
    const choices = choicesOf(inner);
    if (choices === undefined || inner.some(({ kind }) => kind !== 'type' && kind !== 'enum'))
      return constraint;
    literals.push(...choices);
  }
  return { kind: 'enum', keywords: { enum: literals } };
}

/** The types that every `type` keyword allows, whatever an `enum` says. */
function declaredTypes(constraints: Constraints): readonly string[] {
  const lists = keywordsOfKind(constraints, 'type').map(({ type = [] }) => type);
  return TYPES.filter((type) =>
    lists.every((list) => list.includes(type) || (type === 'integer' && list.includes('number'))),
  );
}

/**
 * Returns the value's entry in `TYPES`. In schemas, an `ExactNumber` is always an integer that a
 * double would round.
 */
function typeOf(json: Json): string {
  if (json === null) return 'null';
  if (Array.isArray(json)) return 'array';
  return Number.isInteger(json) || isExactNumber(json) ? 'integer' : typeof json;
}
