/**
 * The claims of a login, and which of their values may be used in a key. `Claims` is a function
 * that looks up a claim by its name. A permission can contain a claim, as in `users/${sub}/`. The
 * character that follows the claim, here `/`, is a separator.
 *
 * Invariants
 *   1. Logins from different sources (JWT, certificate, LDAP, password) never have the same `sub`.
 *   2. A usable value contains no separator. Otherwise the user `ann/x` would get `users/ann/x/`,
 *      which lies within the keys of the user `ann`.
 *   3. Distinct usable values encode to distinct bytes.
 *
 * A value is usable if it may be put into a key in this way. Otherwise it has a `fault`: the
 * reason, worded to follow the claim's name.
 */
import type { Claim, Claims } from '@kvstore/identity';
import { foldUsername, isUsername, USERNAME_FORM } from '@kvstore/std';

export const NO_CLAIMS: Claims = () => ({ value: undefined });

/**
 * Matches the prefix of the `sub` claim of a login without a JWT. The prefix ends with `~` instead
 * of a colon, because a colon is often a separator, which would make the value unusable.
 */
const NON_JWT_PREFIX = /^(certificate|ldap|password)~/;

/** A login without a JWT has one claim, as in `sub: "ldap~ann"`. */
export function claimsOfName(source: 'certificate' | 'ldap' | 'password', name: string): Claims {
  const sub = `${source}~${source === 'ldap' ? foldUsername(name) : name}`;
  return (claim) => ({ value: claim === 'sub' ? sub : undefined });
}

/**
 * Returns the claims of a JWT, with a check of `sub`. A `sub` is refused if it is a list, which
 * could identify several people, or if it has the prefix of another login source.
 */
export function claimsOfJwt(claims: Claims = NO_CLAIMS): Claims {
  return (name) => {
    const claim = claims(name);
    if (name !== 'sub' || 'fault' in claim) return claim;
    const { value } = claim;
    if (Array.isArray(value)) return { fault: 'is a list' };
    const reserved = typeof value === 'string' ? NON_JWT_PREFIX.exec(value)?.[0] : undefined;
    return reserved === undefined
      ? claim
      : { fault: `begins with "${reserved}", which is reserved for logins without a JWT` };
  };
}

interface ClaimValues {
  readonly usable: readonly string[];
  /** Why the claim is not usable. For a list, describes the first unusable element. */
  readonly fault: string | undefined;
}

/**
 * Returns the values of a claim that may be used in a key. A list may have both usable values and a
 * fault.
 */
export function usableClaimValues(claim: Claim, separators: readonly string[]): ClaimValues {
  if ('fault' in claim) return { usable: [], fault: claim.fault };
  const { value } = claim;
  const elements: readonly unknown[] = Array.isArray(value) ? value : [value];
  if (elements.length === 0) return { usable: [], fault: 'is empty' };
  const faults = elements.map((each) => faultOf(each, separators));
  const usable = new Set(elements.filter((_, i) => faults[i] === undefined).map(String));
  const firstFault = faults.find((each) => each !== undefined);
  const fault =
    firstFault && Array.isArray(value) ? `has an element that ${firstFault}` : firstFault;
  return { usable: [...usable], fault };
}

function faultOf(value: unknown, separators: readonly string[]): string | undefined {
  if (value === undefined) return 'is missing';
  if (value === '') return 'is empty';
  // Only safe integers are accepted. `JSON.parse` rounds larger ones, so two people could get the
  // same value.
  const text = typeof value === 'number' && Number.isSafeInteger(value) ? String(value) : value;
  if (typeof text !== 'string') return 'is neither a string nor an integer below 2^53';
  if (!isUsername(text)) return `does not have ${USERNAME_FORM}`;
  const separator = separators.find((each) => text.includes(each));
  return separator && `contains the separator "${separator}"`;
}
