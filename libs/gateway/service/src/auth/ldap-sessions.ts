/**
 * LDAP sessions, which let a token refer to a login without containing the password.
 *
 * A session lasts only while the LDAP directory still accepts the user, and asking the directory
 * requires the user's password. So the gateway that accepted the login (the issuer) keeps the
 * password in memory and rechecks it every minute.
 *
 * Gateways cannot call each other, so they signal through leases in the store, with ids that both
 * sides can compute. These leases have no keys, and do not advance the revision.
 *   - The issuer creates a confirmation lease after each successful check. Other gateways look for
 *     that lease before they accept the token.
 *   - Other gateways renew a usage lease while the token is in use. While that lease exists, the
 *     issuer does not end the session as idle.
 *
 * Invariants
 *   1. The password is sent to the directory and nowhere else.
 *   2. Another gateway accepts a session only with a recent confirmation of the same LDAP groups
 *      that the token names.
 *   3. A client cannot forge or prolong a confirmation: its id is a hash of the secret session id,
 *      the groups and the minute.
 */
import { hash, randomUUID } from 'node:crypto';
import { type KvCluster, LINEARIZABLE } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import { crash } from '@kvstore/std';
import type { LdapSession } from './credentials.ts';

export interface LdapCredentials {
  readonly username: string;
  readonly password: string;
  /** Whether the user's roles come from group mappings. */
  readonly isMapped: boolean;
}

/** Returns the mapped groups of the user, or false if the password is wrong. */
export type QueryDirectory = (
  login: LdapCredentials,
) => Promise<readonly string[] | false | Failure>;

interface IssuedSession {
  readonly id: string;
  readonly login: LdapCredentials;
  usedAtMs: number;
  /** The last confirmation that has reached the store. */
  confirmed?: { readonly minute: number; readonly session: LdapSession };
}

const NAMESPACE = 'ldap-sessions';
const MINUTE_MS = 60_000;
const CONFIRMATION_TTL_MS = 3 * MINUTE_MS;
/**
 * A session ends if it is unused for this long. A token lives for an hour after its last use. The
 * two extra minutes are a margin, because uses are noticed only once a minute.
 */
const IDLE_MS = 62 * MINUTE_MS;
/**
 * Less than a minute, so that a failed confirmation is retried within the same minute. A session
 * that is confirmed for the current minute is skipped.
 */
const TICK_MS = 15_000;
const TIMEOUT_MS = 2_000;
/** Above this limit, the least recently used session is evicted. */
const SESSIONS_MAX = 1_000;
const REFUSED = failure('UNAUTHENTICATED', 'The directory no longer accepts this password.');

export class LdapSessions {
  readonly #client: KvCluster;
  readonly #queryDirectory: QueryDirectory;
  /** The sessions of this issuer by id, the least recently used one first. */
  readonly #issuedById = new Map<string, IssuedSession>();
  #timer: NodeJS.Timeout | undefined;

  /** `client` has no access checks. */
  constructor(client: KvCluster, queryDirectory: QueryDirectory) {
    this.#client = client;
    this.#queryDirectory = queryDirectory;
  }

  /**
   * Opens a session for a verified login. Identical logins share a session. While the store accepts
   * no writes, the session is valid only at this gateway.
   */
  async open(login: LdapCredentials): Promise<LdapSession | Failure> {
    const earlier = [...this.#issuedById.values()].find((each) => isSameLogin(each.login, login));
    const issued = earlier ?? { id: randomUUID(), login, usedAtMs: 0 };
    this.#touch(issued);
    this.#schedule();
    return this.#recheckAndConfirm(issued);
  }

  /** Returns undefined unless this gateway is the issuer. The call counts as a use. */
  passwordOf({ id }: LdapSession): string | undefined {
    const issued = this.#issuedById.get(id);
    if (issued !== undefined) this.#touch(issued);
    return issued?.login.password;
  }

  /** Checks a session of another issuer. The call counts as a use. */
  async isConfirmed(session: LdapSession): Promise<boolean | Failure> {
    const thisMinute = currentMinute();
    // The issuer may not have confirmed this minute yet, or its clock may be ahead.
    for (const minute of [thisMinute, thisMinute - 1, thisMinute + 1]) {
      const found = await this.#hasLease(confirmationId(session, minute));
      if (found === false) continue;
      // A failed read ends the search.
      if (found !== true) return found;
      await this.#setLease(usageId(session.id), IDLE_MS);
      return true;
    }
    return false;
  }

  /**
   * Ends the idle sessions and confirms the others, one at a time so that the directory stays
   * responsive for new logins.
   */
  async confirmAll(): Promise<void> {
    // Iterate over a copy, because each use moves a session to the end of the map.
    const all = [...this.#issuedById.values()];
    for (const issued of all) {
      if (!this.#issuedById.has(issued.id)) continue;
      if (await this.#isIdle(issued)) this.#issuedById.delete(issued.id);
      else await this.#recheckAndConfirm(issued);
    }
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#issuedById.clear();
  }

  #schedule(): void {
    this.#timer ??= setTimeout(() => void this.#tick().catch(crash), TICK_MS).unref();
  }

  async #tick(): Promise<void> {
    await this.confirmAll();
    this.#timer = undefined;
    if (this.#issuedById.size > 0) this.#schedule();
  }

  #touch(issued: IssuedSession): void {
    issued.usedAtMs = Date.now();
    this.#issuedById.delete(issued.id);
    this.#issuedById.set(issued.id, issued);
    if (this.#issuedById.size <= SESSIONS_MAX) return;
    const [leastRecentId] = this.#issuedById.keys();
    if (leastRecentId !== undefined) this.#issuedById.delete(leastRecentId);
  }

  /**
   * Whether no gateway has used the session within `IDLE_MS`. If the usage lease cannot be read,
   * the session counts as in use.
   */
  async #isIdle(issued: IssuedSession): Promise<boolean> {
    if (Date.now() - issued.usedAtMs < IDLE_MS) return false;
    return (await this.#hasLease(usageId(issued.id))) === false;
  }

  /**
   * Checks the login with the directory, and creates this minute's confirmation lease. Skips both
   * if that lease is already stored.
   */
  async #recheckAndConfirm(issued: IssuedSession): Promise<LdapSession | Failure> {
    const { id, login, confirmed } = issued;
    const minute = currentMinute();
    if (confirmed?.minute === minute) return confirmed.session;
    const groups = await this.#queryDirectory(login);
    if (groups === false) {
      // End the session: further LDAP logins with the outdated password could lock the account.
      this.#issuedById.delete(id);
      return REFUSED;
    }
    if (isFailure(groups)) return groups;
    const session = { id, username: login.username, groups: login.isMapped ? groups : undefined };
    const isStored = await this.#setLease(confirmationId(session, minute), CONFIRMATION_TTL_MS);
    if (isStored) issued.confirmed = { minute, session };
    return session;
  }

  /**
   * Creates or renews a lease, and returns whether that succeeded. The command `lease-import`, made
   * for imports from etcd, does both for a lease with a chosen id.
   */
  async #setLease(lease: bigint, ttlMs: number): Promise<boolean> {
    const command = {
      kind: 'lease-import',
      namespace: NAMESPACE,
      principal: NAMESPACE,
      idempotencyKey: undefined,
      lease,
      ttlMs,
      remainingMs: ttlMs,
    } as const;
    const written = await this.#client.write(command, TIMEOUT_MS);
    return !isFailure(written) && written.outcome.kind !== 'rejected';
  }

  async #hasLease(lease: bigint): Promise<boolean | Failure> {
    const query = { kind: 'lease', namespace: NAMESPACE, lease, from: new Uint8Array(0) } as const;
    const answer = await this.#client.query(query, LINEARIZABLE, TIMEOUT_MS);
    return isFailure(answer) ? answer : answer.result.lease !== undefined;
  }
}

function isSameLogin(a: LdapCredentials, b: LdapCredentials): boolean {
  return a.username === b.username && a.password === b.password && a.isMapped === b.isMapped;
}

function currentMinute(): number {
  return Math.floor(Date.now() / MINUTE_MS);
}

function confirmationId({ id, groups }: LdapSession, minute: number): bigint {
  return leaseIdOf([id, groups, minute]);
}

function usageId(sessionId: string): bigint {
  return leaseIdOf([sessionId, 'used']);
}

function leaseIdOf(parts: readonly unknown[]): bigint {
  return hash('sha256', JSON.stringify(parts), 'buffer').readBigInt64BE();
}
