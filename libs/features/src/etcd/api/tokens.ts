/**
 * The tokens of etcd's Authenticate. A token contains a login and an expiry, encrypted with a key
 * derived from the cluster secret. So every gateway accepts it without shared state.
 *
 * Using a token extends its lifetime, but only in memory. Each gateway thread caches the later
 * expiry, and from time to time sends it to the other threads of its process. Other processes still
 * go by the expiry in the token.
 *
 * A token is the base64url of a 16-byte salt, a 16-byte authentication tag, and the AES-256-GCM
 * ciphertext of `<expiry in ms>,<login>`. The login has one of three forms:
 *
 *   User,<password id>,<name>   the id identifies the password that was checked
 *   Ldap,<session as JSON>      a login through LDAP
 *   Basic …                     holds the password, for a login that has neither
 *
 * Invariant: a token never grants more than the user's password did when that password was last
 * checked.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import type { FrameSecret } from '@kvstore/contract';
import type { GatewayThread, ThreadChannel } from '@kvstore/lifecycle';
import {
  earlierLoginCredentials,
  ldapSessionCredentials,
  type LdapSession,
} from '@kvstore/service';
import { crash } from '@kvstore/std';
import { LRUCache } from 'lru-cache';
import type { AuthenticateRequest } from './messages.ts';

const LIFETIME_MS = 3_600_000;
/**
 * Beyond this many cached tokens, the least recently used is evicted, and falls back to its
 * original expiry.
 */
const CACHED_TOKENS_MAX = 50_000;
/** A token in constant use is extended in this thread's cache at this interval. */
const EXTEND_MS = 1_000;
/**
 * The interval at which a token in use is broadcast to the other gateway threads, so that they
 * extend its lifetime in their own caches too.
 */
const BROADCAST_INTERVAL_MS = 60_000;
const SALT_BYTES = 16;
const SALT_AND_TAG_BYTES = 32;
/** A fixed nonce is safe, because the salt gives each token its own key. */
const NONCE = new Uint8Array(12);

interface DecryptedToken {
  readonly authorization: string;
  readonly expiresAtMs: number;
  /** The expiry that the other threads know. */
  readonly sharedExpiryMs: number;
}

interface TokenUse {
  readonly token: string;
  readonly atMs: number;
}

/**
 * The evidence of a successful login that goes into a token: one variant for each of the three
 * forms above.
 */
export type LoginProof =
  AuthenticateRequest | LdapSession | { readonly name: string; readonly passwordId: string };

export class EtcdTokens {
  /** The second secret is accepted during a rotation. */
  readonly #secrets: readonly [Uint8Array, Uint8Array?];
  readonly #cache = new LRUCache<string, DecryptedToken>({
    maxSize: CACHED_TOKENS_MAX,
    sizeCalculation: () => 1,
    ttl: LIFETIME_MS,
    ttlAutopurge: true,
  });
  readonly #threadChannel: ThreadChannel<TokenUse> | undefined;

  constructor(secret: FrameSecret, thread?: GatewayThread) {
    this.#secrets = secret instanceof Uint8Array ? [secret] : secret;
    this.#threadChannel = thread?.channel<TokenUse>('etcd tokens', (use) =>
      this.#onUseInOtherThread(use),
    );
  }

  issue(proof: LoginProof, nowMs = Date.now()): string {
    const login = encodeProof(proof);
    const salt = randomBytes(SALT_BYTES);
    const cipher = createCipheriv('aes-256-gcm', keyOf(this.#secrets[0], salt), NONCE);
    const sealed = [cipher.update(`${nowMs + LIFETIME_MS},${login}`), cipher.final()];
    return Buffer.concat([salt, cipher.getAuthTag(), ...sealed]).toString('base64url');
  }

  /**
   * Returns the `Authorization` value for a token, and extends the token's lifetime. Anything other
   * than a valid etcd token is passed on as a bearer token: it may be a JWT, or come from
   * `auth_token_file`.
   */
  authorizationOf(token: string, nowMs = Date.now()): string {
    const decrypted = this.#cachedOrDecrypted(token);
    if (decrypted === undefined || decrypted.expiresAtMs <= nowMs) return `Bearer ${token}`;
    const lastExtendedAtMs = decrypted.expiresAtMs - LIFETIME_MS;
    const wasJustExtended = this.#cache.has(token) && nowMs - lastExtendedAtMs < EXTEND_MS;
    if (!wasJustExtended) this.#extend(token, decrypted, nowMs);
    return decrypted.authorization;
  }

  #onUseInOtherThread({ token, atMs }: TokenUse): void {
    const decrypted = this.#cachedOrDecrypted(token);
    if (decrypted === undefined) return;
    // Setting `sharedExpiryMs` keeps `#extend` from broadcasting this use again.
    this.#extend(token, { ...decrypted, sharedExpiryMs: atMs + LIFETIME_MS }, atMs);
  }

  #cachedOrDecrypted(token: string): DecryptedToken | undefined {
    let decrypted = this.#cache.get(token);
    for (const secret of this.#secrets) {
      if (secret !== undefined) decrypted ??= this.#decrypt(token, secret);
    }
    return decrypted;
  }

  #extend(token: string, { authorization, sharedExpiryMs }: DecryptedToken, nowMs: number): void {
    const expiryMs = nowMs + LIFETIME_MS;
    const shouldBroadcast = expiryMs - sharedExpiryMs >= BROADCAST_INTERVAL_MS;
    if (shouldBroadcast) this.#threadChannel?.askOthers({ token, atMs: nowMs }).catch(crash);
    this.#cache.set(token, {
      authorization,
      expiresAtMs: expiryMs,
      sharedExpiryMs: shouldBroadcast ? expiryMs : sharedExpiryMs,
    });
  }

  #decrypt(token: string, secret: Uint8Array): DecryptedToken | undefined {
    const bytes = Buffer.from(token, 'base64url');
    if (bytes.length <= SALT_AND_TAG_BYTES || bytes.toString('base64url') !== token)
      return undefined;
    const decipher = createDecipheriv(
      'aes-256-gcm',
      keyOf(secret, bytes.subarray(0, SALT_BYTES)),
      NONCE,
    );
    decipher.setAuthTag(bytes.subarray(SALT_BYTES, SALT_AND_TAG_BYTES));
    const plain = decipher.update(bytes.subarray(SALT_AND_TAG_BYTES));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    const [expiry, ...login] = plain.toString().split(',');
    const expiresAtMs = Number(expiry);
    return { authorization: toAuthorization(login), expiresAtMs, sharedExpiryMs: expiresAtMs };
  }
}

function encodeProof(proof: LoginProof): string {
  if ('password' in proof) return basicAuthorization(proof);
  if ('passwordId' in proof) return `User,${proof.passwordId},${proof.name}`;
  return `Ldap,${JSON.stringify(proof)}`;
}

/**
 * Converts a login (the result of `encodeProof`), split at its commas, to an `Authorization` value.
 * JSON and names may contain commas themselves, so their parts are joined again.
 */
function toAuthorization([firstField = '', ...fields]: readonly string[]): string {
  if (firstField === 'Ldap') {
    return ldapSessionCredentials(JSON.parse(fields.join(',')) as LdapSession);
  }
  if (firstField === 'User') {
    const [passwordId = '', ...nameParts] = fields;
    return earlierLoginCredentials(nameParts.join(','), passwordId);
  }
  // A `Basic` login has no commas, and is already an `Authorization` value.
  return firstField;
}

function keyOf(secret: Uint8Array, salt: Uint8Array): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, salt, 'kvstore etcd token', 32));
}

export function basicAuthorization({ name, password }: AuthenticateRequest): string {
  return `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
}
