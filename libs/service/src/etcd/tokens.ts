/**
 * The tokens of etcd's Authenticate. A token is its login and an expiry, encrypted with a key from the
 * cluster secret. So every gateway accepts it without shared state, and checks it as it checks that password.
 *
 * Invariant: a token never allows more than its password does at that moment.
 *
 *   base64url of: 16 salt · 16 tag · AES-256-GCM of `expiry in ms` `,` `Basic …`
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import type { FrameSecret } from '@kvstore/contract';
import type { AuthenticateRequest } from './messages.ts';

const LIFE_MS = 3_600_000;
const OPENED_MAX = 1_000;
const SALT_BYTES = 16;
const HEAD_BYTES = 32;
/** Each token has a key of its own. */
const NONCE = new Uint8Array(12);

interface Login {
  readonly authorization: string;
  readonly expiresAtMs: number;
}

export class EtcdTokens {
  /** The second one is accepted while the secret is rotated. */
  readonly #secrets: readonly [Uint8Array, Uint8Array?];
  readonly #opened = new Map<string, Login>();

  constructor(secret: FrameSecret) {
    this.#secrets = secret instanceof Uint8Array ? [secret] : secret;
  }

  issue(login: AuthenticateRequest, nowMs = Date.now()): string {
    const salt = randomBytes(SALT_BYTES);
    const cipher = createCipheriv('aes-256-gcm', keyOf(this.#secrets[0], salt), NONCE);
    const sealed = [cipher.update(`${nowMs + LIFE_MS},${basicOf(login)}`), cipher.final()];
    return Buffer.concat([salt, cipher.getAuthTag(), ...sealed]).toString('base64url');
  }

  /** Any other token may be a JWT, or the one of `auth_token_file`. */
  authorizationOf(token: string): string {
    let login = this.#opened.get(token);
    for (const secret of this.#secrets) login ??= secret && this.#open(token, secret);
    return login && Date.now() < login.expiresAtMs ? login.authorization : `Bearer ${token}`;
  }

  #open(token: string, secret: Uint8Array): Login | undefined {
    const bytes = Buffer.from(token, 'base64url');
    if (bytes.length <= HEAD_BYTES || bytes.toString('base64url') !== token) return undefined;
    const decipher = createDecipheriv(
      'aes-256-gcm',
      keyOf(secret, bytes.subarray(0, SALT_BYTES)),
      NONCE,
    );
    decipher.setAuthTag(bytes.subarray(SALT_BYTES, HEAD_BYTES));
    const plain = decipher.update(bytes.subarray(HEAD_BYTES));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    const [expiry, authorization = ''] = plain.toString().split(',');
    const login = { authorization, expiresAtMs: Number(expiry) };
    if (this.#opened.size === OPENED_MAX) this.#opened.clear();
    this.#opened.set(token, login);
    return login;
  }
}

function keyOf(secret: Uint8Array, salt: Uint8Array): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, salt, 'kvstore etcd token', 32));
}

export function basicOf({ name, password }: AuthenticateRequest): string {
  return `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
}
