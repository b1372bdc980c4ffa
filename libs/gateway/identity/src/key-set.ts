/** Parses the public keys of an identity provider: a JWKS (RFC 7517) from a file or a server. */
import { createPublicKey } from 'node:crypto';
import { DecodeError, decodeText } from '@kvstore/std';
import type { JWK } from 'jose';

export interface KeySet {
  /** Never empty. */
  readonly keys: readonly JWK[];
}

const RSA_BITS_MIN = 2_048;

/** Throws a `DecodeError` that explains why the bytes are not a usable JWKS. */
export function parseKeySet(bytes: Uint8Array): KeySet {
  const text = decodeText(bytes);
  if (/^\s*-----BEGIN /.test(text)) {
    throw new DecodeError('it is a key or a certificate in PEM, not a JWKS');
  }
  const set = parse(text);
  if (isRecord(set) && 'jwks_uri' in set) {
    throw new DecodeError('it describes a provider, whose keys are at its jwks_uri');
  }
  if (!isRecord(set) || !Array.isArray(set['keys'])) {
    throw new DecodeError('it is not a JWKS: it has no list "keys"');
  }
  const keys = set['keys'].flatMap(usableKey);
  if (keys.length === 0) throw new DecodeError('it has no public key that can check signatures');
  return { keys };
}

export function isSameKeySet(one: KeySet, other: KeySet): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The parser's error is not passed on, because it quotes part of the text.
    throw new DecodeError('it is not JSON');
  }
}

/**
 * Returns the public part of a signing key, as a list of one. Returns an empty list for a short RSA
 * key, and, as RFC 7517 specifies, for a key with another purpose or an unknown type.
 */
function usableKey(jwk: unknown): readonly JWK[] {
  if (!isRecord(jwk) || (jwk['use'] ?? 'sig') !== 'sig') return [];
  try {
    const key = createPublicKey({ key: jwk, format: 'jwk' });
    // Only RSA keys have a modulus. The default lets other keys pass.
    const { modulusLength = RSA_BITS_MIN } = key.asymmetricKeyDetails ?? {};
    if (modulusLength < RSA_BITS_MIN) return [];
    // EdDSA and Ed25519 name the same algorithm (RFC 9864). `alg` is dropped from such a key, so
    // that it matches a token with either name.
    const hasTwoNames = jwk['alg'] === 'EdDSA' || jwk['alg'] === 'Ed25519';
    const kept =
      hasTwoNames && jwk['kty'] === 'OKP' ? ['kid', 'key_ops'] : ['kid', 'alg', 'key_ops'];
    const metadataNames = kept.filter((name) => name in jwk);
    const metadata = Object.fromEntries(metadataNames.map((name) => [name, jwk[name]]));
    return [{ ...metadata, ...(key.export({ format: 'jwk' }) as JWK) }];
  } catch {
    return [];
  }
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
