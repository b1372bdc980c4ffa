/**
 * Authenticated requests to HashiCorp Vault or OpenBao. The token is renewed on the way, so the
 * client must be used a few times within its TTL. An AppRole logs in again when its token is refused.
 *
 * Invariant: a secret id that Vault has refused is not sent again for an hour. By default, five failed
 * logins with less than 15 minutes between them lock the role, also for valid secret ids.
 */
import type { Clock } from '@kvstore/std';
import { fieldOf, type JsonAnswer, type KeyService, requestJson } from './request-json.ts';

export interface VaultSettings extends KeyService {
  readonly namespace?: string | undefined;
  /** Undefined: `readSecret` returns a token. Otherwise it returns the secret id of this AppRole. */
  readonly roleId?: string | undefined;
  /** Where the AppRole method is mounted; by default `approle`. */
  readonly approleMount?: string | undefined;
  /** Called each time it is needed, so that an agent can replace the file. */
  readonly readSecret: () => string;
  readonly clock: Clock;
  /** Called once for a given token that works now, and cannot be kept alive. */
  readonly onExpiring: (cause: string) => void;
}

interface RefusedLogin {
  readonly secretId: string;
  readonly untilMs: number;
  readonly error: Error;
}

/** The part of its TTL after which a token is renewed. */
const RENEW_SHARE = 1 / 3;
const INVALID_ID_PAUSE_MS = 3_600_000;
/** A login to a locked role does not prolong the lockout. */
const LOCKED_PAUSE_MS = 30_000;

export class VaultClient {
  readonly #settings: VaultSettings;
  #token: string | undefined;
  #renewAtMs = 0;
  #login: Promise<string> | undefined;
  #refused: RefusedLogin | undefined;
  /** Why the last renewal has not given the token its full TTL. */
  #renewalFault: string | undefined;
  #reportedToken: string | undefined;

  constructor(settings: VaultSettings) {
    this.#settings = settings;
  }

  get address(): string {
    return this.#settings.address;
  }

  /** Resolves with the `data` of the answer. Rejects with an `Error` whose message is for operators. */
  async post(path: string, body: object): Promise<unknown> {
    const token = await this.#validToken();
    let answer = await this.#send(path, body, token);
    if (answer.status === 403 && this.#settings.roleId !== undefined) {
      // The old token stays if the login fails: it may be valid, and only this request forbidden.
      const next = this.#token === token ? await this.#logInOnce() : this.#token;
      answer = await this.#send(path, body, next);
    }
    const data = fieldOf(accepted(answer), 'data');
    if (this.#settings.roleId === undefined) await this.#reportExpiry(token);
    return data;
  }

  async #validToken(): Promise<string> {
    const { roleId, readSecret, clock } = this.#settings;
    const token = roleId === undefined ? readSecret() : this.#token;
    if (token === undefined) return this.#logInOnce();
    if (token !== this.#token || clock.monotonicMs() >= this.#renewAtMs) {
      // A refusal is no failure: the token may not be renewable, and still be valid.
      const { status, body } = await this.#send('auth/token/renew-self', {}, token);
      if (status === 200 || status === 400 || status === 403) {
        this.#keep(token, body);
        this.#renewalFault = renewalFaultOf({ status, body });
      }
    }
    return token;
  }

  async #reportExpiry(token: string): Promise<void> {
    const fault = this.#renewalFault;
    if (fault === undefined || token !== this.#token || token === this.#reportedToken) return;
    this.#reportedToken = token;
    const found = await this.#send('auth/token/lookup-self', undefined, token).catch(
      () => undefined,
    );
    const end = fieldOf(found?.body, 'data', 'expire_time');
    // A root token has no TTL, and needs no renewal.
    if (end === null) return;
    this.#settings.onExpiring(typeof end === 'string' ? `${fault}; it expires at ${end}` : fault);
  }

  /** Concurrent requests share one login. */
  #logInOnce(): Promise<string> {
    return (this.#login ??= this.#logIn().finally(() => (this.#login = undefined)));
  }

  async #logIn(): Promise<string> {
    const { roleId, approleMount = 'approle', readSecret, clock } = this.#settings;
    const secretId = readSecret();
    if (this.#refused?.secretId === secretId && clock.monotonicMs() < this.#refused.untilMs) {
      throw this.#refused.error;
    }
    const path = `auth/${approleMount}/login`;
    const answer = await this.#send(path, { role_id: roleId, secret_id: secretId });
    if (answer.status === 400 || answer.status === 403) {
      const [pauseMs, advice] =
        answer.status === 400
          ? [
              INVALID_ID_PAUSE_MS,
              'put a valid secret id into secret_id_file; this one is tried only once an hour, because failed logins lock the role',
            ]
          : [
              LOCKED_PAUSE_MS,
              'check approle_mount, and whether `vault read sys/locked-users` shows a lockout after failed logins',
            ];
      const error = new Error(`${reasonOf(answer)} at ${path}: ${advice}`);
      this.#refused = { secretId, untilMs: clock.monotonicMs() + pauseMs, error };
      throw error;
    }
    const body = accepted(answer);
    const token = fieldOf(body, 'auth', 'client_token');
    if (typeof token !== 'string') throw new Error('its answer to the login has no token');
    this.#keep(token, body);
    return token;
  }

  #keep(token: string, answer: unknown): void {
    const seconds = Number(fieldOf(answer, 'auth', 'lease_duration'));
    this.#token = token;
    this.#renewAtMs =
      seconds > 0 ? this.#settings.clock.monotonicMs() + seconds * 1_000 * RENEW_SHARE : Infinity;
  }

  #send(path: string, body: object | undefined, token?: string): Promise<JsonAnswer> {
    const { namespace } = this.#settings;
    const headers = {
      'content-type': 'application/json',
      // Vault Agent and Vault Proxy can require it.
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

function accepted(answer: JsonAnswer): unknown {
  if (answer.status === 200) return answer.body;
  throw new Error(reasonOf(answer));
}

function reasonOf({ status, body }: JsonAnswer): string {
  const errors = fieldOf(body, 'errors');
  const reason = Array.isArray(errors) ? errors.join(', ').replaceAll(/\s+/g, ' ').trim() : '';
  return `status ${status}${reason && `, ${reason.slice(0, 200)}`}`;
}
