import { webcrypto } from 'node:crypto';
import { encodeUtf8 } from '@kvstore/std';
import { FileCipher } from './file-cipher.ts';

const secret = new Uint8Array(32).fill(1);
const [salt, aad, plain] = [Uint8Array.of(2), Uint8Array.of(3), Uint8Array.of(4, 5, 6)];
const nonce = new Uint8Array(12).fill(7);
const cipher = new FileCipher(secret, salt, 'log');

test('the cipher is AES-256-GCM under HKDF-SHA-256, as Web Crypto computes them', async () => {
  const { subtle } = webcrypto;
  const key = await subtle.deriveKey(
    { name: 'HKDF', hash: 'SHA-256', salt, info: Uint8Array.from(encodeUtf8('kvstore log')) },
    await subtle.importKey('raw', secret, 'HKDF', false, ['deriveKey']),
    { name: 'AES-GCM', length: 256 },
    false,
    ['encrypt'],
  );
  const expected = await subtle.encrypt(
    { name: 'AES-GCM', iv: nonce, additionalData: aad },
    key,
    plain,
  );
  expect(cipher.seal(nonce, plain, aad)).toEqual(new Uint8Array(expected));
  expect(cipher.open(nonce, new Uint8Array(expected), aad)).toEqual(plain);
});

test('decryption rejects data that was modified, truncated or meant for another position', () => {
  const sealed = cipher.seal(nonce, plain, aad);
  for (const at of sealed.keys()) {
    expect(cipher.open(nonce, sealed.with(at, sealed[at]! ^ 1), aad)).toBeUndefined();
    expect(cipher.open(nonce, sealed.subarray(0, at), aad)).toBeUndefined();
  }
  expect(cipher.open(nonce, sealed)).toBeUndefined();
  expect(new FileCipher(secret, salt, 'segment').open(nonce, sealed, aad)).toBeUndefined();
});
