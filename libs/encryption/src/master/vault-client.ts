/**
 * Authenticated requests to HashiCorp Vault or OpenBao. The token is renewed on the way, so the
 * client must be used a few times within its TTL. An AppRole logs in again when its token is refused.
 */
import type { Clock } from '@kvstore/std';
import { fieldOf, type JsonAnswer, type KeyService, postJson } from './post-json.ts';

export interface VaultSettings extends KeyService {
  readonly namespace?: string | undefined;
  /** Undefined: `readSecret` returns a token. Otherwise it returns the secret id of this AppRole. */
  readonly roleId?: string | undefined;
  /** Called each time it is needed, so that an agent can replace the file. */
  readonly readSecret: () => string;
  readonly clock: Clock;
}

/** The part of its TTL after which a token is renewed. */
const RENEW_SHARE = 1 / 3;

export class VaultClient {
  readonly #settings: VaultSettings;
  #token: string | undefined;
  #renewAtMs = 0;
  #login: Promise<string> | undefined;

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
      if (this.#token === token) this.#token = undefined;
      answer = await this.#send(path, body, await this.#validToken());
    }
    return fieldOf(accepted(answer), 'data');
  }

  async #validToken(): Promise<string> {
    const { roleId, readSecret, clock } = this.#settings;
    const token = roleId === undefined ? readSecret() : this.#token;
    if (token === undefined) {
      return (this.#login ??= this.#logIn().finally(() => (this.#login = undefined)));
    }
    if (token !== this.#token || clock.monotonicMs() >= this.#renewAtMs) {
      // A refusal is no failure: the token may not be renewable, and still be valid.
      const { status, body } = await this.#send('auth/token/renew-self', {}, token);
      if (status === 200 || status === 400 || status === 403) this.#keep(token, body);
    }
    return token;
  }

  async #logIn(): Promise<string> {
    const { roleId, readSecret } = this.#settings;
    const credentials = { role_id: roleId, secret_id: readSecret() };
    const body = accepted(await this.#send('auth/approle/login', credentials));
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

  #send(path: string, body: object, token?: string): Promise<JsonAnswer> {
    const { namespace } = this.#settings;
    const headers = {
      'content-type': 'application/json',
      ...(token !== undefined && { 'x-vault-token': token }),
      ...(namespace !== undefined && { 'x-vault-namespace': namespace }),
    };
    return postJson(this.#settings, `/v1/${path}`, headers, JSON.stringify(body));
  }
}

function accepted({ status, body }: JsonAnswer): unknown {
  if (status === 200) return body;
  const errors = fieldOf(body, 'errors');
  const reason = Array.isArray(errors) ? errors.join(', ').replaceAll(/\s+/g, ' ').trim() : '';
  throw new Error(`status ${status}${reason && `, ${reason.slice(0, 200)}`}`);
}
