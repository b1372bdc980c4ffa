/**
 * Admits requests that send one of a few tokens as `Authorization: Bearer TOKEN` (RFC 6750). A
 * token allows everything.
 *
 * Invariants
 *   1. How long a comparison takes depends on the lengths only, never on where a token differs.
 *   2. A request allocates nothing here.
 *   3. No failure contains a token, or a part of one.
 */
import { failure, type Failure } from '@kvstore/contract';
import type { Caller, Credentials, Authenticator } from './authenticator.ts';

/** All tokens share one principal, so a rotation does not change it. */
const PRINCIPAL = 'token';
const SCHEME = 'bearer ';
const SPACE = 0x20;

const REMEDY = 'send Authorization: Bearer TOKEN, with the token of this store.';
const MISSING = failure('UNAUTHENTICATED', `The request has no token: ${REMEDY}`);
const OTHER_SCHEME = failure(
  'UNAUTHENTICATED',
  `The Authorization header is not a bearer token: ${REMEDY}`,
);
const UNKNOWN_TOKEN = failure(
  'UNAUTHENTICATED',
  'The token is not valid for this store, or has been replaced: compare it with the file that auth_token_file names.',
);

class TokenCaller implements Caller {
  readonly kind = 'caller';
  readonly principal = PRINCIPAL;
  readonly isOwner = true;
  readonly token: string;
  revoked: Failure | undefined;

  constructor(token: string) {
    this.token = token;
  }
}

export class TokenAuthenticator implements Authenticator {
  /** An open store would allow everything to requests without credentials. */
  readonly isOpen = false;
  /** Credentials are required even if the store has no users. */
  readonly isProtected = true;
  #callers: readonly TokenCaller[] = [];
  readonly #listeners: (() => void)[] = [];

  constructor(tokens: readonly string[]) {
    this.replaceTokens(tokens);
  }

  /** A token that remains valid keeps its `Caller` object. */
  replaceTokens(tokens: readonly string[]): void {
    const before = this.#callers;
    this.#callers = tokens.map(
      (token) => before.find((each) => each.token === token) ?? new TokenCaller(token),
    );
    const removed = before.filter((each) => !this.#callers.includes(each));
    if (removed.length === 0) return;
    for (const caller of removed) caller.revoked = UNKNOWN_TOKEN;
    for (const listener of this.#listeners) listener();
  }

  /** Does nothing: tokens need no slow verification before `admit`. */
  verify(): undefined {}

  admit(credentials: Credentials): Caller | Failure {
    if (credentials === undefined) return MISSING;
    const start = tokenStart(credentials);
    if (start === 0) return OTHER_SCHEME;
    let found: Caller | Failure = UNKNOWN_TOKEN;
    // Continue after a match, so that the time does not show which token matched.
    for (const caller of this.#callers) {
      if (equalsInConstantTime(caller.token, credentials, start)) found = caller;
    }
    return found;
  }

  onRevoked(listener: () => void): void {
    this.#listeners.push(listener);
  }
}

/**
 * The offset of the token in `Bearer TOKEN`, ignoring the case of the scheme. Returns 0 for any
 * other scheme.
 */
function tokenStart(credentials: string): number {
  for (let i = 0; i < SCHEME.length; i++) {
    // Setting bit 0x20 turns letters into lower case, and leaves a space as it is.
    if ((credentials.charCodeAt(i) | 0x20) !== SCHEME.charCodeAt(i)) return 0;
  }
  let start = SCHEME.length;
  while (credentials.charCodeAt(start) === SPACE) start++;
  return start;
}

function equalsInConstantTime(token: string, given: string, start: number): boolean {
  if (given.length - start !== token.length) return false;
  let difference = 0;
  for (let i = 0; i < token.length; i++) {
    difference |= token.charCodeAt(i) ^ given.charCodeAt(start + i);
  }
  return difference === 0;
}
