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
  refTargetOrTrue,
  type Subschema,
} from '../normalize/normal-form.ts';

type Pair = readonly [Subschema, Subschema];

export function isSameSchema(
  rootPair: Pair,
  [leftDefinitions, rightDefinitions]: readonly [Definitions, Definitions],
): boolean {
  // The work list. The loop below also visits the pairs that it appends.
  const pending = [rootPair];
  // The pairs that were already visited. Skipping them ends the comparison of recursive schemas.
  const seen = new Map<Subschema, Set<Subschema>>();
  for (const pair of pending) {
    const [left, right] = [
      followReferences(pair[0], leftDefinitions),
      followReferences(pair[1], rightDefinitions),
    ];
    if (left === right || seen.get(left)?.has(right)) continue;
    if (typeof left === 'boolean' || typeof right === 'boolean' || !haveSameNames(left, right))
      return false;
    seen.set(left, (seen.get(left) ?? new Set<Subschema>()).add(right));
    // `followReferences` does not follow a `$ref` that has other keywords beside it, so compare its targets
    // here. Without a `$ref`, `refTargetOrTrue` returns `true` for both sides.
    pending.push([
      refTargetOrTrue(left, leftDefinitions),
      refTargetOrTrue(right, rightDefinitions),
    ]);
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
  // An applicator is a keyword whose value is a subschema, or a collection (list or map) of them.
  // Other values are compared as plain JSON.
  if (!APPLICATORS.includes(keyword)) return canonical(left) === canonical(right) ? [] : undefined;
  if (!isCollection(keyword, left)) return [[left, right] as Pair];
  const rightCollection = right as JsonObject;
  if (!haveSameNames(left, rightCollection)) return undefined;
  return Object.entries(left).map(([name, each]) => [each, rightCollection[name]] as Pair);
}

function followReferences(schema: Subschema, definitions: Definitions): Subschema {
  const isReference = typeof schema === 'object' && Object.keys(schema).join() === '$ref';
  return isReference ? followReferences(refTargetOrTrue(schema, definitions), definitions) : schema;
}

function haveSameNames(left: object, right: object): boolean {
  const names = Object.keys(left);
  return (
    names.length === Object.keys(right).length && names.every((name) => Object.hasOwn(right, name))
  );
}
