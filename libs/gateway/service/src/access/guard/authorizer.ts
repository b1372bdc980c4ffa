/**
 * Decides whether one caller may do something.
 *
 * The gateway has only a cached copy of the rules. Four methods authorize a request:
 *   - `cachedRefusal` uses that copy, and is synchronous.
 *   - `authorize` reloads the rules before it denies. Reads and writes use it.
 *   - `authorizeByLatestRules` also reloads before it allows, for requests that reach no storage.
 *     For other requests, the storage's answer reveals that the copy is outdated.
 *   - `runWithLeaderlessAuthorization` is for reports that must work without a leader.
 *
 * Each takes a function `needsOf…`, which lists the required permissions, and its argument
 * (undefined if it takes none).
 *
 * While the cached rules have no users, a caller's credentials stay unchecked. If the store turns
 * out to have users, `authorize` checks them then (`Caller.verify`), and replaces the caller.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import type { DefinitionKinds } from '@kvstore/state-machine';
import type { Caller } from '../../auth/authenticator.ts';
import type { Access } from '../access.ts';
import { type KeyRange, onlyKey } from '../rights/key-range.ts';
import type { KnownUser } from '../rights/known-user.ts';
import type { Need } from '../rights/need.ts';
import { permissionDenied } from '../rights/refused.ts';
import { allows } from '../rights/rules.ts';

/**
 * What the cached rules make of a caller. Unrestricted is the owner, and any caller of a store
 * without users. A failure means that the login is not valid, or that the gateway is closed.
 */
export type Standing =
  | { readonly kind: 'unrestricted' }
  | { readonly kind: 'restricted'; readonly user: KnownUser }
  | Failure;

const UNRESTRICTED: Standing = { kind: 'unrestricted' };

/** Returns the permissions that a request (the subject) requires. */
export type NeedsOf<Subject> = (subject: Subject, kinds: DefinitionKinds) => readonly Need[];

/** The timeout for refreshing the rules through a leader. After it, the cached rules decide. */
export const RULES_REFRESH_TIMEOUT_MS = 1_000;

export class Authorizer {
  readonly #client: KvCluster;
  readonly #access: Access;
  #caller: Caller;

  constructor(client: KvCluster, access: Access, caller: Caller) {
    this.#client = client;
    this.#access = access;
    this.#caller = caller;
  }

  get caller(): Caller {
    return this.#caller;
  }

  /** Checks the request against the cached rules only. Returns undefined if they allow it. */
  cachedRefusal<Subject>(needsOf: NeedsOf<Subject>, subject: Subject): Failure | undefined {
    const standing = this.standing;
    if (standing.kind === 'failure') return standing;
    if (standing.kind === 'unrestricted') return undefined;
    const { user } = standing;
    const missing = needsOf(subject, this.#client.definitionKinds).find(
      (need) => !allows(user, need),
    );
    return missing && permissionDenied(user, missing);
  }

  /** Like `cachedRefusal`, but first loads newer rules or verifies deferred credentials if needed. */
  async authorize<Subject>(
    needsOf: NeedsOf<Subject>,
    subject: Subject,
  ): Promise<Failure | undefined> {
    const refusal = this.cachedRefusal(needsOf, subject);
    if (refusal?.code === 'PERMISSION_DENIED') {
      // The permission may have just been granted through another gateway. A denied request never
      // reaches the store, so it would not discover the newer rules. Reload them before refusing.
      await this.#access.refresh(RULES_REFRESH_TIMEOUT_MS);
      return this.cachedRefusal(needsOf, subject);
    }
    // `verify` is set if the caller's credentials were not checked, because the store seemed to
    // have no users. A refusal as UNAUTHENTICATED shows that it has users, so check them now.
    const { verify } = this.#caller;
    if (refusal?.code !== 'UNAUTHENTICATED' || verify === undefined) return refusal;
    const verifiedCaller = await verify();
    if (isFailure(verifiedCaller)) return verifiedCaller;
    this.#caller = verifiedCaller;
    return this.cachedRefusal(needsOf, subject);
  }

  /** Like `authorize`, but also checks for newer rules before it allows. */
  async authorizeByLatestRules<Subject>(
    needsOf: NeedsOf<Subject>,
    subject: Subject,
    timeoutMs: number,
  ): Promise<Failure | undefined> {
    const refusal = await this.authorize(needsOf, subject);
    if (refusal !== undefined || this.#caller.isOwner === true) return refusal;
    return (await this.#access.refresh(timeoutMs)) ?? this.authorize(needsOf, subject);
  }

  /**
   * Authorizes and runs a request, usually for a report about the cluster. While the request runs,
   * the rules are refreshed from a single storage (`Access.refreshFromReplica`), and the caller is
   * then authorized again. That refresh needs no leader, so this works even if the cluster has no
   * majority.
   */
  async runWithLeaderlessAuthorization<Subject, Report>(
    needsOf: NeedsOf<Subject>,
    subject: Subject,
    send: () => Promise<Report>,
  ): Promise<Report | Failure> {
    const refusal = await this.authorize(needsOf, subject);
    if (refusal !== undefined) return refusal;
    if (this.#caller.isOwner === true) return send();
    const [, report] = await Promise.all([this.#access.refreshFromReplica(), send()]);
    return (await this.authorize(needsOf, subject)) ?? report;
  }

  get standing(): Standing {
    const { isOwner, revoked, isKnown, mapped } = this.#caller;
    if (revoked !== undefined) return revoked;
    const { rules } = this.#access;
    // A `mapped` caller is not a user of the store. It gets roles from its groups, or as a guest.
    const isMapped = mapped !== undefined;
    if (!isMapped && (isOwner === true || !rules.hasUsers))
      return this.#access.closure?.failure ?? UNRESTRICTED;
    const user = isMapped || isKnown === true ? rules.resolve(this.#caller) : undefined;
    return user === undefined ? unknownCallerFailure(this.#caller) : { kind: 'restricted', user };
  }

  /**
   * The user whose limits and shares apply, if there is one. Its absence permits nothing: what a
   * caller may do or see is decided by `standing`.
   */
  get limitedUser(): KnownUser | undefined {
    const standing = this.standing;
    return standing.kind === 'restricted' ? standing.user : undefined;
  }

  mayList({ namespace, key }: { readonly namespace: string; readonly key: string }): boolean {
    const standing = this.standing;
    if (standing.kind === 'restricted')
      return mayList(standing.user, namespace, onlyKey(Buffer.from(key)));
    return standing.kind === 'unrestricted';
  }
}

export function mayList(user: KnownUser, namespace: string, keys: KeyRange): boolean {
  return allows(user, { service: 'kvstore', verb: 'list', namespace, keys });
}

function unknownCallerFailure({ principal, isKnown }: Caller): Failure {
  const detail =
    isKnown === true
      ? `There is no user ${principal} any more.`
      : "The store has users: send a user's credentials.";
  return failure('UNAUTHENTICATED', detail);
}
