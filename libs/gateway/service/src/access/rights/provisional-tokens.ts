/**
 * Some identity providers sign tokens for visitors who have not logged in, or not completely. Anybody
 * can get such a token, so it counts only for a group mapping that asks for it by its `claims`.
 */
import type { Claims } from '@kvstore/identity';
import { hasValue, type RequiredClaims } from './required-claims.ts';

export interface ProvisionalMark {
  readonly claim: string;
  readonly value: string;
  readonly meaning: string;
}

const ANONYMOUS = 'an anonymous login';
const MARKS: readonly ProvisionalMark[] = [
  // Supabase
  { claim: 'is_anonymous', value: 'true', meaning: ANONYMOUS },
  // Firebase
  { claim: 'firebase.sign_in_provider', value: 'anonymous', meaning: ANONYMOUS },
  // Clerk
  { claim: 'sts', value: 'pending', meaning: 'a pending session' },
];

/** The first mark of the token that `required` does not ask for. Excluding other values is not asking. */
export function unaskedMarkOf(
  claims: Claims,
  required?: RequiredClaims,
): ProvisionalMark | undefined {
  return MARKS.find(({ claim, value }) => {
    const requirement = required?.get(claim);
    const isAskedFor = requirement?.kind === 'one-of' && requirement.values.has(value);
    return !isAskedFor && hasValue(claims(claim), value);
  });
}

/** The reason for a 401, with the step that admits such tokens. */
export function describeMark({ claim, value, meaning }: ProvisionalMark): string {
  return `The token is that of ${meaning}. Log in fully, or admit such tokens by a mapping in jwt.group_roles with claims: { ${claim}: ${value} }.`;
}

/** The same for a user of the store, to which no mapping applies. */
export function describeMarkOfUser(mark: ProvisionalMark, username: string): string {
  return `${describeMark(mark)} In that case, delete the user ${JSON.stringify(username)}, because users of the store get no mappings.`;
}
