/**
 * The tokens of etcd's Authenticate. A token is its login and an expiry, encrypted with a key from the
 * cluster secret. So every gateway accepts it without shared state. Each use extends it at that gateway.
 *
 * It holds the password only while older gateways need that, and for LDAP, which is asked again every minute.
 *
 * Invariant: a token never allows more than its password does at that moment.
 *
 *   base64url of: 16 salt · 16 tag · AES-256-GCM of `expiry in ms` `,` login
 *   login: `User` `,` password id `,` name, or `Basic …`
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import type { FrameSecret } from '@kvstore/contract';
import { earlierLoginOf } from '@kvstore/service';
import type { AuthenticateRequest } from './messages.ts';

const LIFE_MS = 3_600_000;
/** Beyond this, the token that was unused for longest loses its extension. */
const OPENED_MAX = 50_000;
/** A token in constant use is extended this often. */
const EXTEND_MS = 1_000;
const SALT_BYTES = 16;
const HEAD_BYTES = 32;
/** Each token has a key of its own. */
const NONCE = new Uint8Array(12);

interface Login {
  readonly authorization: string;
  readonly expiresAtMs: number;
}

type Proof = AuthenticateRequest | { readonly name: string; readonly passwordId: string };

export class EtcdTokens {
  /** The second one is accepted while the secret is rotated. */
  readonly #secrets: readonly [Uint8Array, Uint8Array?];
  /** In the order of their expiry. */
  readonly #opened = new Map<string, Login>();

  constructor(secret: FrameSecret) {
    this.#secrets = secret instanceof Uint8Array ? [secret] : secret;
  }

  issue(proof: Proof, nowMs = Date.now()): string {
    const login = 'password' in proof ? basicOf(proof) : `User,${proof.passwordId},${proof.name}`;
    const salt = randomBytes(SALT_BYTES);
    const cipher = createCipheriv('aes-256-gcm', keyOf(this.#secrets[0], salt), NONCE);
    const sealed = [cipher.update(`${nowMs + LIFE_MS},${login}`), cipher.final()];
    return Buffer.concat([salt, cipher.getAuthTag(), ...sealed]).toString('base64url');
  }

  /** Any other token may be a JWT, or the one of `auth_token_file`. */
  authorizationOf(token: string, nowMs = Date.now()): string {
    let login = this.#opened.get(token);
    for (const secret of this.#secrets) login ??= secret && this.#open(token, secret);
    if (login === undefined || login.expiresAtMs <= nowMs) return `Bearer ${token}`;
    const isExtended = this.#opened.has(token) && login.expiresAtMs > nowMs + LIFE_MS - EXTEND_MS;
    if (!isExtended) this.#extend(token, login, nowMs);
    return login.authorization;
  }

  #extend(token: string, { authorization }: Login, nowMs: number): void {
    this.#opened.delete(token);
    this.#opened.set(token, { authorization, expiresAtMs: nowMs + LIFE_MS });
    for (const [oldest, { expiresAtMs }] of this.#opened) {
      if (expiresAtMs > nowMs && this.#opened.size <= OPENED_MAX) break;
      this.#opened.delete(oldest);
    }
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
    const [expiry, login = '', passwordId = '', ...name] = plain.toString().split(',');
    const authorization = login === 'User' ? earlierLoginOf(name.join(), passwordId) : login;
    return { authorization, expiresAtMs: Number(expiry) };
  }
}

function keyOf(secret: Uint8Array, salt: Uint8Array): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, salt, 'kvstore etcd token', 32));
}

export function basicOf({ name, password }: AuthenticateRequest): string {
  return `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
}
