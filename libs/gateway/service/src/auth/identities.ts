/**
 * Resolves the credentials of a request to a user. The user is either a `StoredUser` of the access
 * rules, or a `MappedUser`, whose roles come from its LDAP or JWT groups. Credentials are a
 * password, a client certificate, a JWT, or a token that stands for an earlier password or LDAP
 * login.
 *
 * Checking credentials may be slow, so its result is cached. A login by stored password or
 * certificate lasts until the access rules invalidate it. A login by LDAP or JWT is also checked
 * again, by its first request after `RECHECK_AFTER_MS`.
 *
 * A request awaits `verify`, which fills the cache, and then gets its caller from `admit`. A watch
 * keeps its caller for a long time. To revoke a caller means to set its field `revoked`, from which
 * such watches learn that the login is no longer valid.
 *
 * Invariants
 *   1. Before well-formed credentials are refused, the access rules are read again, because this
 *      gateway's copy may be outdated. If the rules have changed, the check is repeated. A refusal
 *      is cached for `REFUSAL_CACHE_MS`, or until this gateway sees new rules.
 *   2. A caller is revoked as soon as its password or method of authentication changes, its JWT
 *      expires, or a repeated check finds that its groups map to different roles.
 *   3. At most `ENTRIES_MAX` callers are cached, plus those that open watches have pinned. An
 *      evicted caller is revoked.
 *   4. Wrong credentials never evict a caller, however many are sent.
 */
import { hash } from 'node:crypto';
import { failure, type Failure, isFailure } from '@kvstore/contract';
import type { Claims } from '@kvstore/identity';
import { claimsOfToken } from '@kvstore/identity/token-claims';
import { crash, foldUsername, isUsername } from '@kvstore/std';
import { LRUCache } from 'lru-cache';
import type { Access } from '../access/access.ts';
import type { AuthMethod, User as StoredUser } from '../access/access-document.ts';
import { claimsOfJwt, claimsOfName, NO_CLAIMS } from '../access/rights/claims.ts';
import {
  bindingsOf,
  type GroupSource,
  type MappedUser,
  mapUser,
  rolesOf,
  unadmittedMarkOf,
  unmetClaimOf,
  WILDCARD,
} from '../access/rights/group-roles.ts';
import {
  describeMark,
  describeMarkOfUser,
  unaskedMarkOf,
} from '../access/rights/provisional-tokens.ts';
import type { Logins } from '../access/logins.ts';
import {
  type LdapSession,
  parseCredentials,
  type ParsedCredentials,
  type PasswordLogin,
} from './credentials.ts';
import type { Caller } from './authenticator.ts';
import type { Verifiers } from './verifiers.ts';

const ENTRIES_MAX = 10_000;
const REFUSALS_MAX = 1_000;
/** The LDAP directory or JWT issuer is consulted again after this time. */
const RECHECK_AFTER_MS = 60_000;
const REFUSAL_CACHE_MS = 1_000;
const RULES_REFRESH_TIMEOUT_MS = 2_000;
const CHECK_ATTEMPTS_MAX = 3;
const TIMER_MS_MAX = 2 ** 31 - 1;

const MISSING = failure(
  'UNAUTHENTICATED',
  'The request has no credentials: send a client certificate, `Authorization: Basic …` or `Authorization: Bearer …`.',
);
const UNREADABLE = failure(
  'UNAUTHENTICATED',
  'The Authorization header is neither Basic, with a username and a password, nor Bearer, with a JWT.',
);
const NO_USER_IN_CERTIFICATE = failure(
  'UNAUTHENTICATED',
  'The client certificate names no user: it needs exactly one common name or SPIFFE ID. A proxy forwards only a SPIFFE ID.',
);
const JWT_FORM = /^eyJ[\w-]*\.[\w-]+\.[\w-]*$/;
const JWT_NOT_CONFIGURED = failure(
  'UNAUTHENTICATED',
  'The token is a JWT, but this gateway is not configured for JWTs: log in another way, or set jwt.issuer, jwt.audience and jwt.keys.',
);
const WRONG_TOKEN = failure(
  'UNAUTHENTICATED',
  'The token is not valid for this store: check that it is complete and current.',
);
const WRONG_PASSWORD = failure('UNAUTHENTICATED', 'The username or the password is wrong.');
const EXPIRED = failure('UNAUTHENTICATED', 'The credentials have expired. Send new ones.');
const OVERRIDDEN = failure(
  'UNAUTHENTICATED',
  'An administrator has created a user with this name, whose roles replace the roles from group mappings. Log in again.',
);
const LOGIN_CHANGED = failure(
  'UNAUTHENTICATED',
  'The password or the auth_method of the user has changed. Log in again.',
);
const GROUPS_CHANGED = failure(
  'UNAUTHENTICATED',
  'The groups of the user have changed. Log in again.',
);
const REMOVED = failure('UNAUTHENTICATED', 'The user has been removed.');
const EVICTED = failure(
  'UNAVAILABLE',
  'The gateway has dropped this login to make room for newer ones. Retry the request.',
);
const RULES_KEEP_CHANGING = failure(
  'UNAVAILABLE',
  'The users or roles kept changing while the credentials were checked. Retry the request.',
);

/** An authenticated caller, shared by all requests with the same credentials. */
class CachedCaller implements Caller {
  readonly kind = 'caller';
  /** The caller has authenticated as the user `principal`. */
  readonly isKnown = true;
  readonly principal: string;
  /** Stands for the user's password, method and group mappings at the time of the login. */
  readonly fingerprint: string;
  readonly mapped: MappedUser | undefined;
  /** Identifies the stored password. A token with this id is valid until the password changes. */
  readonly passwordId: string | undefined;
  readonly claims: Claims;
  readonly #onPinsChanged: () => void;
  /** Why this login is no longer valid. Undefined while it is valid. */
  revoked: Failure | undefined;
  pins = 0;

  constructor(login: Authenticated, onPinsChanged: () => void) {
    const { user } = login;
    this.mapped = isMappedUser(user) ? user : undefined;
    this.principal = user.username;
    this.fingerprint = fingerprintOf(user);
    this.passwordId = passwordIdOf(user);
    this.claims = claimsOf(login);
    this.#onPinsChanged = onPinsChanged;
  }

  /** Protects this caller from eviction until the returned function is called. */
  pin(): () => void {
    this.#addPins(1);
    return () => this.#addPins(-1);
  }

  #addPins(count: number): void {
    this.pins += count;
    this.#onPinsChanged();
  }
}

interface CachedRefusal {
  readonly answer: Failure;
  readonly freshUntilMs: number;
}

/**
 * A cached login. As in `CachedRefusal`, `answer` is what `admit` returns, and `verify` checks the
 * credentials again after `freshUntilMs`.
 */
interface CachedLogin {
  readonly answer: CachedCaller;
  readonly freshUntilMs: number;
  readonly expiryTimer: NodeJS.Timeout | undefined;
}

interface Authenticated {
  readonly user: StoredUser | MappedUser;
  readonly validUntilMs?: number | undefined;
  /** The claims of a JWT. */
  readonly claims?: Claims | undefined;
}

export class Identities {
  readonly #access: Access;
  readonly #verifiers: Verifiers;
  readonly #groupRoles: Logins['groupRoles'];
  /** Keyed by credentials. */
  readonly #logins = new Map<string, CachedLogin>();
  /** The credentials of the entries that are not pinned, oldest first. */
  readonly #evictable = new Set<string>();
  /**
   * Keyed by credentials. Separate from `#logins` because of invariant 4. Credentials
   * can be in both maps, if an outage has prevented a repeated check. New requests then get the
   * refusal, while open watches continue.
   */
  readonly #refusals = new LRUCache<string, CachedRefusal>({ max: REFUSALS_MAX });
  readonly #pendingChecks = new Map<string, Promise<void>>();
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
    access.onChange(() => this.#onRulesChanged());
    // Fires when the identity provider's signing keys change.
    verifiers.onIssuerKeysChanged?.(() => void this.#recheckJwts().catch(crash));
  }

  /**
   * Checks the credentials, and caches the result for `admit`. Returns undefined if a fresh result
   * is already cached.
   */
  verify(credentials: string): Promise<void> | undefined {
    const entry = this.#refusals.get(credentials) ?? this.#logins.get(credentials);
    if (entry !== undefined && Date.now() < entry.freshUntilMs) return undefined;
    const pending = this.#pendingChecks.get(credentials);
    if (pending !== undefined) return pending;
    const verifying = this.#authenticate(credentials).finally(() =>
      this.#pendingChecks.delete(credentials),
    );
    this.#pendingChecks.set(credentials, verifying);
    return verifying;
  }

  /** Returns the result that `verify` has cached. Without one, the credentials count as expired. */
  admit(credentials: string | undefined): Caller | Failure {
    if (credentials === undefined) return MISSING;
    const known = this.#refusals.get(credentials) ?? this.#logins.get(credentials);
    return known?.answer ?? EXPIRED;
  }

  /** Checks the credentials, and caches either the caller or the refusal. */
  async #authenticate(credentials: string): Promise<void> {
    const parsed = parseCredentials(credentials);
    if (parsed === undefined) return this.#cacheRefusal(credentials, UNREADABLE);
    const result = await this.#checkWithCurrentRules(parsed, this.#logins.has(credentials));
    if (isFailure(result)) return this.#cacheRefusal(credentials, result);
    const caller = new CachedCaller(result, () => this.#updateEvictionOrder(credentials));
    // The password may have been changed during the check.
    if (!this.#isStillValid(caller)) return this.#authenticate(credentials);
    this.#cacheCaller(credentials, caller, result);
  }

  /**
   * Repeats a failed check if the rules have changed. A password check is slow, so the user may be
   * created or changed while it runs. `wasAccepted` is true if these credentials already have a
   * cached login.
   */
  async #checkWithCurrentRules(
    parsed: ParsedCredentials,
    wasAccepted: boolean,
  ): Promise<Authenticated | Failure> {
    for (let attempt = 1; attempt <= CHECK_ATTEMPTS_MAX; attempt++) {
      const { revision } = this.#access;
      const result = await this.#check(parsed, wasAccepted);
      if (!isFailure(result) || result.code !== 'UNAUTHENTICATED') return result;
      // Read the rules again before refusing (invariant 1). One refresh is enough to see every
      // change made before this request.
      if (attempt === 1) {
        const outage = await this.#access.refresh(RULES_REFRESH_TIMEOUT_MS);
        if (outage !== undefined) return outage;
      }
      if (this.#access.revision === revision) return result;
    }
    return RULES_KEEP_CHANGING;
  }

  /** Whether the current rules still accept the way in which this user authenticated. */
  #isStillValid({ principal, fingerprint, mapped }: CachedCaller): boolean {
    const { rules } = this.#access;
    // A mapped user stays valid until a stored user takes its name.
    if (mapped !== undefined) return !rules.overridesMappedUser(mapped);
    const storedUser = rules.userOf(principal);
    return storedUser !== undefined && fingerprintOf(storedUser) === fingerprint;
  }

  #cacheRefusal(credentials: string, refusal: Failure): void {
    const freshUntilMs = Date.now() + REFUSAL_CACHE_MS;
    // Only UNAUTHENTICATED revokes a cached login. Any other code means that the check was not
    // possible, so the caller's open watches continue.
    if (refusal.code === 'UNAUTHENTICATED' && this.#logins.has(credentials)) {
      this.#revokeAndNotify(credentials, refusal);
    }
    this.#refusals.set(credentials, { answer: refusal, freshUntilMs });
  }

  #cacheCaller(
    credentials: string,
    newCaller: CachedCaller,
    { user, validUntilMs }: Authenticated,
  ): void {
    const nowMs = Date.now();
    const previousEntry = this.#logins.get(credentials);
    // Keep the existing `CachedCaller` if the user is unchanged, because open watches learn of a
    // revocation through that object.
    const isSame = previousEntry?.answer.fingerprint === newCaller.fingerprint;
    const answer = isSame ? previousEntry.answer : newCaller;
    // Only the groups can differ here: `#onRulesChanged` has already revoked logins whose password
    // or method changed.
    if (previousEntry !== undefined && !isSame) this.#revokeAndNotify(credentials, GROUPS_CHANGED);
    clearTimeout(previousEntry?.expiryTimer);
    this.#refusals.delete(credentials);
    // A login that depends only on the access rules needs no periodic check, because
    // `#onRulesChanged` revokes it.
    const dependsOnRulesOnly =
      user.auth_method === 'certificate' || user.auth_method === 'password';
    const freshUntilMs = dependsOnRulesOnly ? Infinity : nowMs + RECHECK_AFTER_MS;
    this.#logins.set(credentials, {
      answer,
      freshUntilMs: Math.min(freshUntilMs, validUntilMs ?? Infinity),
      expiryTimer:
        validUntilMs === undefined ? undefined : this.#expireAt(credentials, validUntilMs),
    });
    this.#updateEvictionOrder(credentials);
    this.#evict();
  }

  /** Makes an entry the last one to be evicted, or exempts it while it is pinned. */
  #updateEvictionOrder(credentials: string): void {
    this.#evictable.delete(credentials);
    if (this.#logins.get(credentials)?.answer.pins === 0) this.#evictable.add(credentials);
  }

  #evict(): void {
    if (this.#evictable.size <= ENTRIES_MAX) return;
    for (const oldest of this.#evictable) {
      this.#revoke(oldest, EVICTED);
      if (this.#evictable.size <= ENTRIES_MAX) break;
    }
    this.#onRevoked();
  }

  /** A JWT that outlives the longest timer is revoked early. Its client can send it again. */
  #expireAt(credentials: string, validUntilMs: number): NodeJS.Timeout {
    const leftMs = Math.min(Math.max(validUntilMs - Date.now(), 0), TIMER_MS_MAX);
    return setTimeout(() => this.#revokeAndNotify(credentials, EXPIRED), leftMs).unref();
  }

  #revokeAndNotify(credentials: string, why: Failure): void {
    this.#revoke(credentials, why);
    this.#onRevoked();
  }

  #revoke(credentials: string, why: Failure): void {
    const entry = this.#logins.get(credentials);
    if (entry === undefined) return;
    clearTimeout(entry.expiryTimer);
    this.#logins.delete(credentials);
    this.#evictable.delete(credentials);
    entry.answer.revoked = why;
  }

  /**
   * Revokes the JWTs that a withdrawn key has signed. Checks one at a time, because there may be
   * thousands.
   */
  async #recheckJwts(): Promise<void> {
    for (const credentials of new Set([...this.#logins.keys(), ...this.#pendingChecks.keys()])) {
      if (parseCredentials(credentials)?.kind !== 'jwt') continue;
      // A check in progress may still use the old keys.
      await this.#pendingChecks.get(credentials);
      await this.#authenticate(credentials);
    }
  }

  #onRulesChanged(): void {
    const { rules } = this.#access;
    this.#refusals.clear();
    for (const [credentials, { answer }] of this.#logins) {
      if (this.#isStillValid(answer)) continue;
      const why =
        answer.mapped === undefined
          ? outdatedLoginFailure(rules.userOf(answer.principal))
          : OVERRIDDEN;
      this.#revoke(credentials, why);
    }
    this.#onRevoked();
  }

  async #check(parsed: ParsedCredentials, wasAccepted: boolean): Promise<Authenticated | Failure> {
    if (parsed.kind === 'jwt') return this.#checkJwt(parsed.token);
    if (parsed.kind === 'ldap-session') return this.#checkLdapSession(parsed);
    if (parsed.kind === 'certificate') {
      const user = this.#access.rules.userOf(parsed.username);
      if (parsed.username === '') return NO_USER_IN_CERTIFICATE;
      return user?.auth_method === 'certificate'
        ? { user }
        : unknownUserFailure(parsed.username, 'certificate');
    }
    // These credentials stand for an earlier password login, and are valid until the password
    // changes.
    if (parsed.kind === 'login') {
      const user = this.#access.rules.userOf(parsed.username);
      return user !== undefined && passwordIdOf(user) === parsed.passwordId
        ? { user }
        : outdatedLoginFailure(user);
    }
    return this.#checkPassword(parsed, wasAccepted);
  }

  /**
   * There are three cases:
   *   1. No stored user has the name, and LDAP groups are mapped: the directory checks the
   *      password, and the groups give the roles.
   *   2. The stored user has the method `ldap`: the directory checks the password.
   *   3. Otherwise the password is checked against the stored hash. This check also runs for an
   *      unknown name, so that its duration does not reveal which users exist.
   */
  async #checkPassword(
    { username, password, sender }: PasswordLogin,
    wasAccepted: boolean,
  ): Promise<Authenticated | Failure> {
    const { ldap, ldapGroups } = this.#verifiers;
    if (ldapGroups !== undefined && (await this.#hasNoStoredUser(username))) {
      const name = foldUsername(username);
      const groups = await ldapGroups(name, password, wasAccepted, sender);
      if (groups === false) return WRONG_PASSWORD;
      return isFailure(groups) ? groups : this.#mapGroups('ldap', name, groups);
    }
    const user = this.#access.rules.userOf(username);
    let verdict: boolean | Failure;
    if (user?.auth_method === 'ldap') {
      if (ldap === undefined) {
        const detail = 'This gateway is not configured for LDAP: set ldap.url and ldap.user_dn.';
        return failure('UNAVAILABLE', detail);
      }
      verdict = await ldap(username, password, wasAccepted, sender);
    } else {
      verdict = await this.#verifiers.password(username, password, user?.password_hash, sender);
    }
    // An object is a `Failure`: the password could not be checked.
    if (typeof verdict === 'object') return verdict;
    return verdict && user !== undefined ? { user } : WRONG_PASSWORD;
  }

  /**
   * An LDAP session lets a token refer to an earlier LDAP login. Only the gateway that accepted
   * that login has the password, and can ask the directory again. Other gateways accept the session
   * if that gateway has recently confirmed it through the store.
   */
  async #checkLdapSession(session: LdapSession): Promise<Authenticated | Failure> {
    const { username, groups } = session;
    const { ldapSessions } = this.#verifiers;
    if (ldapSessions === undefined) return EXPIRED;
    const password = await ldapSessions.passwordOf(session);
    if (password !== undefined)
      return this.#check({ kind: 'password', username, password }, /* wasAccepted */ true);
    const confirmation = await ldapSessions.isConfirmed(session);
    if (confirmation === false) return EXPIRED;
    // A result that is not a boolean is a `Failure`: the confirmation could not be checked.
    if (confirmation !== true) return confirmation;
    if (groups !== undefined) return this.#mapGroups('ldap', username, groups);
    const user = this.#access.rules.userOf(username);
    return user?.auth_method === 'ldap' ? { user } : outdatedLoginFailure(user);
  }

  async #checkJwt(token: string): Promise<Authenticated | Failure> {
    const { jwt } = this.#verifiers;
    if (jwt === undefined) return JWT_FORM.test(token) ? JWT_NOT_CONFIGURED : WRONG_TOKEN;
    const verified = await jwt(token);
    if (isFailure(verified)) return verified;
    const { username, groups, whyNoGroups, validUntilMs } = verified;
    const claims = claimsOfToken(token);
    // A stored user takes precedence over group mappings, even if its name differs in details such
    // as case.
    if (groups !== undefined && !this.#access.rules.hasUserWithSimilarName(username)) {
      const result = this.#mapGroups('jwt', username, groups, whyNoGroups, claims);
      return isFailure(result) ? result : { ...result, validUntilMs, claims };
    }
    const user = this.#access.rules.userOf(username);
    if (user?.auth_method !== 'jwt') return unknownUserFailure(username, 'jwt');
    const mark = unaskedMarkOf(claims);
    if (mark !== undefined) return failure('UNAUTHENTICATED', describeMarkOfUser(mark, username));
    return { user, validUntilMs, claims };
  }

  /**
   * Refreshes the rules before treating a name as unknown: a stored user's password must not be
   * sent to the directory.
   */
  async #hasNoStoredUser(username: string): Promise<boolean> {
    if (!this.#access.rules.hasUserWithSimilarName(username))
      await this.#access.refreshFromReplica();
    return !this.#access.rules.hasUserWithSimilarName(username);
  }

  /**
   * Builds a `MappedUser` from its groups. Fails if the name is invalid or taken by a stored user,
   * or if the groups give no existing role.
   */
  #mapGroups(
    source: GroupSource,
    name: string,
    groups: readonly string[],
    whyNoGroups?: string,
    claims = NO_CLAIMS,
  ): Authenticated | Failure {
    const { rules } = this.#access;
    const mappings = this.#groupRoles[source];
    // Missing groups deserve no warning if the only mapping is the wildcard, which applies to
    // everyone.
    const needsGroups = mappings.size > 1 || !mappings.has(WILDCARD);
    const warning = needsGroups ? whyNoGroups : undefined;
    const user = { ...mapUser(source, name, groups, mappings, claims), warning };
    if (!isUsername(user.username) || rules.overridesMappedUser(user))
      return unknownUserFailure(name, source);
    const roles = rolesOf(bindingsOf(user));
    if (roles.some((role) => rules.roles.has(role))) return { user };
    const mark = roles.length === 0 ? unadmittedMarkOf(groups, mappings, claims) : undefined;
    if (mark !== undefined) return failure('UNAUTHENTICATED', describeMark(mark));
    const unmet = unmetClaimOf(groups, mappings, claims);
    const whyNoRoles =
      unmet === undefined
        ? `is in no group of ${source}.group_roles`
        : `lacks the claims that ${source}.group_roles requires: ${unmet}`;
    const why =
      roles.length === 0 ? whyNoRoles : `the roles of its groups do not exist: ${roles.join(', ')}`;
    const detail = `${JSON.stringify(name)} is not a user of the store, and ${why}.`;
    return failure('UNAUTHENTICATED', warning === undefined ? detail : `${detail} ${warning}`);
  }
}

function isMappedUser(user: StoredUser | MappedUser): user is MappedUser {
  return 'sourceName' in user;
}

function claimsOf({ user, claims }: Authenticated): Claims {
  if (user.auth_method === 'jwt') return claimsOfJwt(claims);
  if (isMappedUser(user)) return claimsOfName('ldap', user.sourceName);
  return claimsOfName(user.auth_method, user.username);
}

/**
 * The fingerprint changes with the password, the authentication method or the matching group
 * mappings. A change invalidates earlier logins.
 */
function fingerprintOf(user: StoredUser | MappedUser): string {
  if (isMappedUser(user)) return hash('sha256', JSON.stringify(user), 'base64url');
  return `${user.auth_method} ${user.password_hash ?? ''}`;
}

/**
 * A digest of the stored hash. The digest does not reveal the salt, so password guesses cannot be
 * tested against it.
 */
function passwordIdOf(user: StoredUser | MappedUser): string | undefined {
  return user.auth_method === 'password'
    ? hash('sha256', fingerprintOf(user), 'base64url')
    : undefined;
}

/** Why an earlier login no longer matches the stored user. */
function outdatedLoginFailure(user: StoredUser | undefined): Failure {
  return user === undefined ? REMOVED : LOGIN_CHANGED;
}

function unknownUserFailure(username: string, method: AuthMethod): Failure {
  const detail = `There is no user ${JSON.stringify(username.slice(0, 255))} with auth_method ${method}.`;
  return failure('UNAUTHENTICATED', detail);
}
