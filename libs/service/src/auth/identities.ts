/**
 * Which user of the access rules a request comes from. A check may take long, so its result is kept:
 * a password as long as the user has it, a JWT until it ends.
 *
 * Invariants
 *   1. A refusal is never based on outdated rules: they are read again before.
 *   2. A caller is revoked as soon as the rules change how its user is known, its JWT ends, or its
 *      groups give it other roles.
 *   3. At most `ENTRIES_MAX` users are kept. What began with an older one, such as a watch, ends.
 *   4. No number of wrong credentials ends what a user has begun.
 */
import { hash } from 'node:crypto';
import { failure, type Failure } from '@kvstore/contract';
import { foldUsername, isUsername } from '@kvstore/std';
import type { Access } from '../access/access.ts';
import type { AuthMethod, User as StoredUser } from '../access/access-document.ts';
import { type GroupSource, type MappedUser, mapUser } from '../access/group-roles.ts';
import type { Logins } from '../access/logins.ts';
import { type LdapSession, readCredentials, type Shown } from './credentials.ts';
import type { Caller } from './authenticator.ts';
import type { Verifiers } from './verifiers.ts';

const ENTRIES_MAX = 10_000;
const REFUSALS_MAX = 1_000;
/** A directory or an issuer is asked again after this time. */
const FRESH_MS = 60_000;
const REFUSAL_MS = 1_000;
const CONFIRM_MS = 2_000;
const TIMER_MS_MAX = 2 ** 31 - 1;

const MISSING = failure(
  'UNAUTHENTICATED',
  'The request has no credentials: send those of a user, as a client certificate, `Authorization: Basic …` or `Authorization: Bearer …`.',
);
const UNREADABLE = failure(
  'UNAUTHENTICATED',
  'The Authorization is neither Basic, with a username and a password, nor Bearer, with a JWT.',
);
const NAMELESS = failure(
  'UNAUTHENTICATED',
  'The client certificate names no user: it needs exactly one common name or SPIFFE ID. A proxy forwards only a SPIFFE ID.',
);
const WRONG = failure('UNAUTHENTICATED', 'The username or the password is wrong.');
const EXPIRED = failure('UNAUTHENTICATED', 'The credentials have expired. Send new ones.');

class User implements Caller {
  readonly kind = 'caller';
  readonly isKnown = true;
  readonly principal: string;
  /** How the rules say that it is known. */
  readonly knownBy: string;
  readonly mapped: MappedUser | undefined;
  readonly passwordId: string | undefined;
  revoked: Failure | undefined;

  constructor(user: StoredUser | MappedUser) {
    this.mapped = 'sourceName' in user ? user : undefined;
    this.principal = user.username;
    this.knownBy = knownByOf(user);
    this.passwordId = passwordIdOf(user);
  }
}

interface Refusal {
  readonly answer: Failure;
  readonly freshUntilMs: number;
}

interface Entry {
  readonly answer: User;
  readonly freshUntilMs: number;
  readonly end: NodeJS.Timeout | undefined;
}

interface Found {
  readonly user: StoredUser | MappedUser;
  readonly validUntilMs?: number | undefined;
}

export class Identities {
  readonly #access: Access;
  readonly #verifiers: Verifiers;
  readonly #groupRoles: Logins['groupRoles'];
  /** By credentials. The oldest ones come first. */
  readonly #entries = new Map<string, Entry>();
  /** In the same way. */
  readonly #refusals = new Map<string, Refusal>();
  readonly #pending = new Map<string, Promise<void>>();
  readonly #onRevoked: () => void;

  constructor(
    access: Access,
    verifiers: Verifiers,
    groupRoles: Logins['groupRoles'],
    onRevoked: () => void,
  ) {
    this.#access = access;
    this.#verifiers = verifiers;
    this.#groupRoles = groupRoles;
    this.#onRevoked = onRevoked;
    access.onChange(() => this.#rulesChanged());
    verifiers.onOtherKeys?.(() => void this.#checkTokens());
  }

  /** Undefined: `admit` has an answer. */
  verify(credentials: string): Promise<void> | undefined {
    const entry = this.#refusals.get(credentials) ?? this.#entries.get(credentials);
    if (entry !== undefined && Date.now() < entry.freshUntilMs) return undefined;
    const begun = this.#pending.get(credentials);
    if (begun !== undefined) return begun;
    const verifying = this.#find(credentials).finally(() => this.#pending.delete(credentials));
    this.#pending.set(credentials, verifying);
    return verifying;
  }

  admit(credentials: string | undefined): Caller | Failure {
    if (credentials === undefined) return MISSING;
    const known = this.#refusals.get(credentials) ?? this.#entries.get(credentials);
    return known?.answer ?? EXPIRED;
  }

  async #find(credentials: string): Promise<void> {
    const shown = readCredentials(credentials);
    if (shown === undefined) return this.#keep(credentials, UNREADABLE);
    const { revision } = this.#access;
    const wasRight = this.#entries.has(credentials);
    let found = await this.#check(shown, wasRight);
    if ('code' in found && found.code === 'UNAUTHENTICATED') {
      const why = await this.#access.confirm(CONFIRM_MS);
      if (why !== undefined) found = why;
      else if (this.#access.revision !== revision) found = await this.#check(shown, wasRight);
    }
    // Why again: another password may have been set while this one was checked.
    if (!('code' in found) && !this.#isPresent(new User(found.user)))
      return this.#find(credentials);
    this.#keep(credentials, found, shown);
  }

  /** Whether the present rules still know it in the way in which it was proven. */
  #isPresent({ principal, knownBy, mapped }: User): boolean {
    const { rules } = this.#access;
    if (mapped !== undefined) return rules.mappedUserOf(mapped) !== undefined;
    const present = rules.userOf(principal);
    return present !== undefined && knownByOf(present) === knownBy;
  }

  #keep(credentials: string, found: Found | Failure, shown?: Shown): void {
    const nowMs = Date.now();
    const before = this.#entries.get(credentials);
    if ('code' in found) {
      // Else nothing could tell: new requests are refused, and what has begun goes on.
      if (found.code === 'UNAUTHENTICATED' && before !== undefined) {
        this.#revoke(credentials, found);
        this.#onRevoked();
      }
      this.#refusals.delete(credentials);
      this.#refusals.set(credentials, { answer: found, freshUntilMs: nowMs + REFUSAL_MS });
      const [oldest = credentials] = this.#refusals.keys();
      if (this.#refusals.size > REFUSALS_MAX) this.#refusals.delete(oldest);
    } else {
      // Why the same object: what it has begun goes on, and has to end with it.
      const isSame = before?.answer.knownBy === knownByOf(found.user);
      const answer = isSame ? before.answer : new User(found.user);
      if (before !== undefined && !isSame) {
        this.#revoke(credentials, EXPIRED);
        this.#onRevoked();
      }
      clearTimeout(before?.end);
      this.#entries.delete(credentials);
      this.#refusals.delete(credentials);
      const { validUntilMs } = found;
      const isLasting = shown?.kind === 'certificate' || found.user.auth_method === 'password';
      const freshUntilMs = isLasting ? Infinity : nowMs + FRESH_MS;
      this.#entries.set(credentials, {
        answer,
        freshUntilMs: Math.min(freshUntilMs, validUntilMs ?? Infinity),
        end: validUntilMs === undefined ? undefined : this.#endAt(credentials, validUntilMs),
      });
    }
    const [oldest] = this.#entries.keys();
    if (this.#entries.size > ENTRIES_MAX && oldest !== undefined) {
      this.#revoke(oldest, EXPIRED);
      this.#onRevoked();
    }
  }

  /** Timers take no longer delay. What it has begun ends then, and may begin again. */
  #endAt(credentials: string, validUntilMs: number): NodeJS.Timeout {
    const leftMs = Math.min(Math.max(validUntilMs - Date.now(), 0), TIMER_MS_MAX);
    return setTimeout(() => {
      this.#revoke(credentials, EXPIRED);
      this.#onRevoked();
    }, leftMs).unref();
  }

  #revoke(credentials: string, why: Failure): void {
    const entry = this.#entries.get(credentials);
    if (entry === undefined) return;
    clearTimeout(entry.end);
    this.#entries.delete(credentials);
    entry.answer.revoked = why;
  }

  /** One after another: there may be thousands. What a withdrawn key has signed ends. */
  async #checkTokens(): Promise<void> {
    for (const credentials of new Set([...this.#entries.keys(), ...this.#pending.keys()])) {
      if (readCredentials(credentials)?.kind !== 'jwt') continue;
      // Why: it may be checked by the former keys.
      await this.#pending.get(credentials);
      await this.#find(credentials);
    }
  }

  #rulesChanged(): void {
    const { rules } = this.#access;
    this.#refusals.clear();
    for (const [credentials, { answer }] of this.#entries) {
      if (this.#isPresent(answer)) continue;
      const isGone = answer.mapped === undefined && rules.userOf(answer.principal) === undefined;
      this.#revoke(credentials, isGone ? goneUser() : EXPIRED);
    }
    this.#onRevoked();
  }

  async #check(shown: Shown, wasRight: boolean): Promise<Found | Failure> {
    if (shown.kind === 'jwt') return this.#checkToken(shown.token);
    if (shown.kind === 'ldap-session') return this.#checkLdapSession(shown);
    if (shown.kind === 'certificate') {
      const user = this.#access.rules.userOf(shown.username);
      if (shown.username === '') return NAMELESS;
      return user?.auth_method === 'certificate'
        ? { user }
        : unknownName(shown.username, 'certificate');
    }
    if (shown.kind === 'login') {
      const user = this.#access.rules.userOf(shown.username);
      return user !== undefined && passwordIdOf(user) === shown.passwordId ? { user } : EXPIRED;
    }
    const { username, password } = shown;
    const { ldap, ldapGroups } = this.#verifiers;
    if (ldapGroups !== undefined && (await this.#isUnknown(username))) {
      const name = foldUsername(username);
      const groups = await ldapGroups(name, password, wasRight);
      if (groups === false) return WRONG;
      return 'code' in groups ? groups : this.#mapGroups('ldap', name, groups);
    }
    const user = this.#access.rules.userOf(username);
    if (user?.auth_method === 'ldap' && ldap === undefined) {
      const detail = 'This gateway knows no directory: set ldap.url and ldap.user_dn.';
      return failure('UNAVAILABLE', detail);
    }
    const isRight =
      user?.auth_method === 'ldap' && ldap !== undefined
        ? await ldap(username, password, wasRight)
        : await this.#verifiers.password(username, password, user?.password_hash);
    if (typeof isRight === 'object') return isRight;
    return isRight && user !== undefined ? { user } : WRONG;
  }

  async #checkLdapSession(session: LdapSession): Promise<Found | Failure> {
    const { username, groups } = session;
    const { ldapSessions } = this.#verifiers;
    if (ldapSessions === undefined) return EXPIRED;
    const password = ldapSessions.passwordOf(session);
    if (password !== undefined) return this.#check({ kind: 'password', username, password }, true);
    const isConfirmed = await ldapSessions.isConfirmed(session);
    if (isConfirmed === false) return EXPIRED;
    if (isConfirmed !== true) return isConfirmed;
    if (groups !== undefined) return this.#mapGroups('ldap', username, groups);
    const user = this.#access.rules.userOf(username);
    return user?.auth_method === 'ldap' ? { user } : EXPIRED;
  }

  async #checkToken(token: string): Promise<Found | Failure> {
    const { jwt } = this.#verifiers;
    if (jwt === undefined) {
      const detail =
        'The token is not one of this store, and this gateway takes no JWT: set jwt.issuer, jwt.audience and jwt.keys.';
      return failure('UNAUTHENTICATED', detail);
    }
    const proven = await jwt(token);
    if ('code' in proven) return proven;
    const { username, groups, validUntilMs } = proven;
    if (groups !== undefined && !this.#access.rules.hasNameLike(username)) {
      const found = this.#mapGroups('jwt', username, groups);
      return 'code' in found ? found : { ...found, validUntilMs };
    }
    const user = this.#access.rules.userOf(username);
    return user?.auth_method === 'jwt' ? { user, validUntilMs } : unknownName(username, 'jwt');
  }

  /** Reads the rules before it says yes: the password of a user of the store must not go to the directory. */
  async #isUnknown(username: string): Promise<boolean> {
    if (!this.#access.rules.hasNameLike(username)) await this.#access.glance();
    return !this.#access.rules.hasNameLike(username);
  }

  #mapGroups(source: GroupSource, name: string, groups: readonly string[]): Found | Failure {
    const user = mapUser(source, name, groups, this.#groupRoles[source]);
    const known = isUsername(user.username) ? this.#access.rules.mappedUserOf(user) : undefined;
    if (known === undefined) return unknownName(name, source);
    if (known.roles.length > 0) return { user };
    const why =
      user.roles.length === 0
        ? `is in no group of ${source}.group_roles`
        : `the roles of its groups do not exist: ${user.roles.join(', ')}`;
    return failure(
      'UNAUTHENTICATED',
      `${JSON.stringify(name)} is no user of the store, and ${why}.`,
    );
  }
}

/** Another password, or another way to be known, ends what was proven before. */
function knownByOf(user: StoredUser | MappedUser): string {
  if ('sourceName' in user) return `groups ${user.roles.join()}`;
  return `${user.auth_method} ${user.password_hash ?? ''}`;
}

/** A digest of the stored hash. It lacks the salt, so guesses cannot be tested against it. */
function passwordIdOf(user: StoredUser | MappedUser): string | undefined {
  return user.auth_method === 'password' ? hash('sha256', knownByOf(user), 'base64url') : undefined;
}

function goneUser(): Failure {
  return failure('UNAUTHENTICATED', 'The user has been removed.');
}

function unknownName(username: string, method: AuthMethod): Failure {
  const detail = `There is no user ${JSON.stringify(username.slice(0, 255))} with auth_method ${method}.`;
  return failure('UNAUTHENTICATED', detail);
}
