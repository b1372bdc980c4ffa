/**
 * The claims that a JWT must have for a group mapping to apply, as in `{ hd: 'example.com' }`, or
 * must not have, as in `{ status: { not: 'banned' } }`.
 */
import type { Claim, Claims } from '@kvstore/identity';

interface Requirement {
  readonly kind: 'one-of' | 'none-of';
  /** Values are compared as text, because providers send booleans and numbers in both forms. */
  readonly values: ReadonlySet<string>;
}

export type RequiredClaims = ReadonlyMap<string, Requirement>;

/** Returns undefined unless `given` maps at least one name to a valid requirement. */
export function readRequiredClaims(given: unknown): RequiredClaims | undefined {
  if (!isMapping(given)) return undefined;
  const required = new Map<string, Requirement>();
  for (const [name, value] of Object.entries(given)) {
    const requirement = readRequirement(value);
    if (requirement === undefined) return undefined;
    required.set(name, requirement);
  }
  return required.size === 0 ? undefined : required;
}

/** Accepts a scalar or a list of scalars, alone or as the only member `not` of a mapping. */
function readRequirement(given: unknown): Requirement | undefined {
  const isExclusion = isMapping(given) && Object.keys(given).length === 1 && 'not' in given;
  const values: readonly unknown[] = [isExclusion ? given.not : given].flat();
  if (values.length === 0 || !values.every(isScalar)) return undefined;
  return { kind: isExclusion ? 'none-of' : 'one-of', values: new Set(values.map(String)) };
}

/**
 * Describes the first requirement that the claims do not meet. An unverified claim meets none, and a
 * missing one only an exclusion. The configured values are not revealed.
 */
export function unmetClaim(
  required: RequiredClaims | undefined,
  claims: Claims,
): string | undefined {
  for (const [name, requirement] of required ?? []) {
    const claim = claims(name);
    const fault = 'fault' in claim ? claim.fault : faultOf(claim.value, requirement);
    if (fault !== undefined) return `${name} ${fault}`;
  }
  return undefined;
}

/** Whether a requirement of this one value would accept the claim. */
export function hasValue(claim: Claim, value: string): boolean {
  const requirement = { kind: 'one-of', values: new Set([value]) } as const;
  return !('fault' in claim) && faultOf(claim.value, requirement) === undefined;
}

/** One element of a list is enough, both to accept and to exclude it. */
function faultOf(claim: unknown, { kind, values }: Requirement): string | undefined {
  const elements: readonly unknown[] = [claim ?? []].flat();
  const isListed = elements.some((each) => isScalar(each) && values.has(String(each)));
  if (kind === 'one-of') {
    if (claim === undefined) return 'is missing';
    return isListed ? undefined : 'has no accepted value';
  }
  if (isListed) return 'has an excluded value';
  return elements.every(isScalar) ? undefined : 'has a value that cannot be compared';
}

function isMapping(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** A larger number may have been rounded, and so equal another one. */
function isScalar(value: unknown): value is string | boolean | number {
  return typeof value === 'string' || typeof value === 'boolean' || Number.isSafeInteger(value);
}
