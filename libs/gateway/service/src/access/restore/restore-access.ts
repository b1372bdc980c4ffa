/**
 * Determines who can log in after a restore. The backup service cannot determine this, because it
 * depends on the configuration of the gateway.
 *
 * A caller without credentials may be locked out as soon as its restore brings back users. So it
 * gets a ticket when it starts the restore, with which it can still follow the progress here.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import { type Failure, isFailure, OPEN_STORE_WARNING, type RestoreState } from '@kvstore/contract';
import type { Authenticator } from '../../auth/authenticator.ts';
import type { Access } from '../access.ts';
import { type Lockout, lockoutOf } from '../logins.ts';
import { restoreOfTicket } from './restore-ticket.ts';

export interface RestoreAccessParts {
  readonly client: Pick<KvCluster, 'admin'>;
  readonly access: Access;
  readonly authenticator: Authenticator;
  /** Whether TLS rejects clients without a certificate. */
  readonly requiresClientCertificate?: boolean | undefined;
}

const REFRESH_TIMEOUT_MS = 1_000;

export class RestoreAccess {
  readonly #parts: RestoreAccessParts;

  constructor(parts: RestoreAccessParts) {
    this.#parts = parts;
  }

  /** Whether clients need credentials even in a store without users. */
  get isProtected(): boolean {
    return this.#parts.authenticator.isProtected || this.#parts.requiresClientCertificate === true;
  }

  get hasOpenAccess(): boolean {
    return this.#parts.access.protection?.hasOpenAccess === true;
  }

  get hasUsers(): boolean {
    return this.#parts.access.rules.hasUsers;
  }

  /**
   * Returns the state of the restore that a ticket was issued for. A ticket gives access to nothing
   * else.
   */
  async restoreStateOfTicket(ticket: string, timeoutMs: number): Promise<RestoreState | Failure> {
    const state = await restoreOfTicket(this.#parts.client, ticket, timeoutMs);
    return isFailure(state) ? state : this.withAccessWarning(state);
  }

  /**
   * Adds a warning if the restore has closed this gateway, the store now serves everybody, or no
   * restored administrator can log in. The warning is not stored, so it ends with its cause.
   */
  async withAccessWarning(state: RestoreState): Promise<RestoreState> {
    const { access, authenticator } = this.#parts;
    const { logins, hasToken = false } = authenticator;
    if (state.phase === 'done' && !this.isProtected) {
      // The restore's last change may have been the mark that closes this gateway.
      await access.refreshFromReplica();
      const { closure } = access;
      if (closure !== undefined) return withWarning(state, closure.failure.detail);
    }
    if (state.settings?.users === 'none' && !this.isProtected && !this.hasUsers)
      return withWarning(state, OPEN_STORE_WARNING);
    // The token of `auth_token_file` (`hasToken`) always lets an operator back in. If the login
    // methods (`logins`) are not known, all are assumed to work.
    if (state.settings?.users !== 'restored' || hasToken || logins === undefined) return state;
    // This gateway may not have loaded the restored users yet.
    if (!access.rules.hasUsers) await access.refresh(REFRESH_TIMEOUT_MS);
    const { document } = access.rules;
    const lockout = document.users.length === 0 ? undefined : lockoutOf(document, logins);
    return lockout === undefined ? state : withWarning(state, warningOf(lockout));
  }
}

function withWarning(state: RestoreState, warning: string): RestoreState {
  return { ...state, warnings: [...new Set(state.warnings).add(warning)] };
}

function warningOf(lockout: Lockout): string {
  const token = 'auth_token_file, whose token grants full access';
  return lockout.kind === 'no-login'
    ? `No restored administrator can log in, because this gateway has no ${lockout.options}. Restart it with that setting, or with ${token}.`
    : `No restored user has the permission cluster:access, so users and roles cannot be changed. Restart this gateway with ${token}.`;
}
