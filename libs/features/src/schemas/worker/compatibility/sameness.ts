/**
 * Compares two subschemas structurally. References are followed, so a definition equals a renamed
 * or inlined copy of itself.
 */
import type { Json, JsonObject } from '../json.ts';
import { canonical } from '../keywords/equality.ts';
import {
  APPLICATORS,
  type Definitions,
  isCollection,
  referredBy,
  type Subschema,
} from '../normalize/normal-form.ts';

type Pair = readonly [Subschema, Subschema];

export function isSame(
  first: Pair,
  [leftDefinitions, rightDefinitions]: readonly [Definitions, Definitions],
): boolean {
  const pending = [first];
  // The pairs that were already visited. Skipping them ends the comparison of recursive schemas.
  const seen = new Map<Subschema, Set<Subschema>>();
  for (const pair of pending) {
    const [left, right] = [resolved(pair[0], leftDefinitions), resolved(pair[1], rightDefinitions)];
    if (left === right || seen.get(left)?.has(right)) continue;
    if (typeof left === 'boolean' || typeof right === 'boolean' || !haveSameNames(left, right))
      return false;
    seen.set(left, (seen.get(left) ?? new Set<Subschema>()).add(right));
    // `resolved` does not follow a `$ref` that has other keywords beside it, so compare its targets
    // here. Without a `$ref`, `referredBy` returns `true` for both sides.
    pending.push([referredBy(left, leftDefinitions), referredBy(right, rightDefinitions)]);
    for (const keyword of Object.keys(left).filter((each) => each !== '$ref')) {
      const inner = pairsOf(keyword, left[keyword] as Json, right[keyword] as Json);
      if (inner === undefined) return false;
      pending.push(...inner);
    }
  }
  return true;
}

/**
 * Pairs up the subschemas in two values of a keyword. Returns undefined if the values differ in
 * anything other than their subschemas.
 */
function pairsOf(keyword: string, left: Json, right: Json): readonly Pair[] | undefined {
  if (!APPLICATORS.includes(keyword)) return canonical(left) === canonical(right) ? [] : undefined;
  if (!isCollection(keyword, left)) return [[left, right] as Pair];
  const other = right as JsonObject;
  if (!haveSameNames(left, other)) return undefined;
  return Object.entries(left).map(([name, each]) => [each, other[name]] as Pair);
}

function resolved(schema: Subschema, definitions: Definitions): Subschema {
  const isReference = typeof schema === 'object' && Object.keys(schema).join() === '$ref';
  return isReference ? resolved(referredBy(schema, definitions), definitions) : schema;
}

function haveSameNames(left: object, right: object): boolean {
  const names = Object.keys(left);
  return (
    names.length === Object.keys(right).length && names.every((name) => Object.hasOwn(right, name))
  );
}
