/**
 * Authenticated requests to HashiCorp Vault or OpenBao. Each request needs a token, which expires
 * unless it is renewed. Renewal is a side effect of requests, so the client must be used a few
 * times within the token's TTL.
 *
 * The token has one of two sources:
 *   - A login with an AppRole (a role id and a secret id). When the token is refused, the client
 *     logs in again.
 *   - The configuration. Only an operator can replace such a token, so the client warns through
 *     `onExpiring` if it cannot keep the token alive.
 */
import { AppRole, type AppRoleSettings } from './app-role.ts';
import { fieldOf, type JsonAnswer, type KeyService, requestJson } from './request-json.ts';
import { successBodyOf, reasonOf } from './vault-answer.ts';

export interface VaultSettings extends KeyService, AppRoleSettings {
  /**
   * The AppRole's id. If it is set, `readSecret` returns the role's secret id. Otherwise
   * `readSecret` returns a token.
   */
  readonly roleId?: string | undefined;
  /** Called once if a configured token still works, but cannot be kept from expiring. */
  readonly onExpiring: (cause: string) => void;
}

/** A token is renewed after this fraction of its TTL. */
const RENEW_FRACTION = 1 / 3;
const RENEWAL_REFUSED_STATUSES: ReadonlySet<number> = new Set([400, 403]);

export class VaultClient {
  readonly #settings: VaultSettings;
  /** Undefined if a token is configured instead of an AppRole. */
  readonly #appRole: AppRole | undefined;
  /** The token of the last login or renewal attempt, to which the renewal fields refer. */
  #token: string | undefined;
  #renewAtMs = 0;
  #pendingLogin: Promise<string> | undefined;
  /** Why the last renewal has not given the token its full TTL. */
  #renewalFault: string | undefined;
  #tokenReportedAsExpiring: string | undefined;

  constructor(settings: VaultSettings) {
    const { roleId } = settings;
    this.#settings = settings;
    this.#appRole =
      roleId === undefined ? undefined : new AppRole(roleId, settings, this.#send.bind(this));
  }

  get address(): string {
    return this.#settings.address;
  }

  /** Resolves with the `data` of the answer. Rejects with an `Error` whose message is for operators. */
  async post(path: string, body: object): Promise<unknown> {
    const token = await this.#tokenForRequest();
    let answer = await this.#send(path, body, token);
    if (answer.status === 403 && this.#appRole !== undefined) {
      // Log in again, unless a concurrent request has already done so. If the login fails, the old
      // token is kept: it may be valid, and merely lack permission for this request.
      const newToken =
        this.#token === token ? await this.#joinOrStartLogin(this.#appRole) : this.#token;
      answer = await this.#send(path, body, newToken);
    }
    const data = fieldOf(successBodyOf(answer), 'data');
    if (this.#appRole === undefined) await this.#reportExpiry(token);
    return data;
  }

  /**
   * Returns the token for the next request. Logs in if an AppRole has no token yet. Otherwise
   * renews the token first if it is new to this client, or if its renewal is due.
   */
  async #tokenForRequest(): Promise<string> {
    const { readSecret, clock } = this.#settings;
    const appRole = this.#appRole;
    let token: string;
    if (appRole === undefined) {
      // A configured token is read again each time, because it may have been replaced.
      token = await readSecret();
    } else {
      if (this.#token === undefined) return this.#joinOrStartLogin(appRole);
      token = this.#token;
    }
    if (token === this.#token && clock.monotonicMs() < this.#renewAtMs) return token;

    const renewal = await this.#send('auth/token/renew-self', {}, token);
    const isRenewed = renewal.status === 200;
    // A token can be valid without being renewable, so it is stored after a refusal too. After any
    // other error nothing is stored, and the next request tries the renewal again.
    if (isRenewed || RENEWAL_REFUSED_STATUSES.has(renewal.status)) {
      this.#storeToken(token, renewal.body);
      this.#renewalFault = renewalFaultOf(renewal);
    }
    // Record when the AppRole's secret id expires.
    if (isRenewed) await appRole?.lookUpSecretId(token);
    return token;
  }

  /** Calls `onExpiring`, once per token, if the last renewal was refused or capped. */
  async #reportExpiry(token: string): Promise<void> {
    const fault = this.#renewalFault;
    if (fault === undefined || token !== this.#token || token === this.#tokenReportedAsExpiring)
      return;
    this.#tokenReportedAsExpiring = token;
    const lookup = await this.#send('auth/token/lookup-self', undefined, token).catch(
      () => undefined,
    );
    const expireTime = fieldOf(lookup?.body, 'data', 'expire_time');
    // A root token has no TTL, and needs no renewal.
    if (expireTime === null) return;
    this.#settings.onExpiring(
      typeof expireTime === 'string' ? `${fault}; it expires at ${expireTime}` : fault,
    );
  }

  /** Concurrent requests share one login. */
  #joinOrStartLogin(appRole: AppRole): Promise<string> {
    this.#pendingLogin ??= this.#logIn(appRole).finally(() => {
      this.#pendingLogin = undefined;
    });
    return this.#pendingLogin;
  }

  async #logIn(appRole: AppRole): Promise<string> {
    const body = await appRole.logIn();
    const token = fieldOf(body, 'auth', 'client_token');
    if (typeof token !== 'string') throw new Error('its login response has no token');
    this.#storeToken(token, body);
    await appRole.lookUpSecretId(token);
    return token;
  }

  /**
   * Stores the token, and sets the time of its next renewal. If `answer` has no TTL, as after a
   * refused renewal, the token is not renewed again.
   */
  #storeToken(token: string, answer: unknown): void {
    const seconds = Number(fieldOf(answer, 'auth', 'lease_duration'));
    this.#token = token;
    this.#renewAtMs =
      seconds > 0
        ? this.#settings.clock.monotonicMs() + seconds * 1_000 * RENEW_FRACTION
        : Infinity;
  }

  #send(path: string, body: object | undefined, token?: string): Promise<JsonAnswer> {
    const { namespace } = this.#settings;
    const headers = {
      'content-type': 'application/json',
      // Vault Agent and Vault Proxy can require this header.
      'x-vault-request': 'true',
      ...(token !== undefined && { 'x-vault-token': token }),
      ...(namespace !== undefined && { 'x-vault-namespace': namespace }),
    };
    return requestJson(this.#settings, {
      path: `/v1/${path}`,
      headers,
      body: body && JSON.stringify(body),
      followsRedirect: true,
    });
  }
}

function renewalFaultOf(answer: JsonAnswer): string | undefined {
  if (answer.status !== 200) return `its renewal is refused: ${reasonOf(answer)}`;
  const isCapped = String(fieldOf(answer.body, 'warnings')).includes('max_ttl');
  return isCapped ? 'it cannot be renewed beyond its maximum TTL' : undefined;
}
