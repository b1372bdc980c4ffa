/**
 * A master key that the operator keeps in a file. The key's name is derived from its bytes, so a
 * wrong key is recognized.
 */
import { hkdfSync, randomBytes } from 'node:crypto';
import { DecodeError, decodeText } from '@kvstore/std';
import { FileCipher, KEY_BYTES, NONCE_BYTES } from '../file-cipher.ts';
import { KeyUnavailableError } from '../key-unavailable-error.ts';
import type { MasterKey, Wrapping } from './master-key.ts';

const NAME_BYTES = 8;
const NO_SALT = new Uint8Array(0);

export class FileMasterKey implements MasterKey {
  /**
   * The key's name, with which it labels the data keys that it wraps. The keyring matches labels by
   * prefix. For a file key, the prefix is the whole label.
   */
  readonly prefix: string;
  /** How often the keyring checks that this key still works. */
  readonly checkMs = 10_000;
  readonly #cipher: FileCipher;

  /**
   * `content` is the key file's content. Throws `DecodeError`, with a message to be appended to the
   * file name.
   */
  constructor(content: Uint8Array) {
    const secret = decodeKeyFile(content);
    const name = hkdfSync('sha256', secret, NO_SALT, 'kvstore master key name', NAME_BYTES);
    this.prefix = `file:${Buffer.from(name).toString('hex')}`;
    this.#cipher = new FileCipher(secret, NO_SALT, 'master key');
  }

  async wrap(secret: Uint8Array): Promise<Wrapping> {
    const nonce = randomBytes(NONCE_BYTES);
    const wrapped = Uint8Array.from([...nonce, ...this.#cipher.seal(nonce, secret)]);
    return { masterKey: this.prefix, wrapped };
  }

  async unwrap({ wrapped }: Wrapping): Promise<Uint8Array> {
    const secret =
      wrapped.length > NONCE_BYTES &&
      this.#cipher.open(wrapped.subarray(0, NONCE_BYTES), wrapped.subarray(NONCE_BYTES));
    if (secret) return secret;
    throw new KeyUnavailableError(
      this.prefix,
      `the master key ${this.prefix} cannot decrypt a data key that is labelled with its name`,
      'The file that holds that data key was modified: restore it from a copy.',
    );
  }
}

/**
 * Accepts a raw, hexadecimal or base64 key. A file of printable text must be hexadecimal or base64.
 * Otherwise a password that happens to have `KEY_BYTES` characters would pass as a raw key.
 */
function decodeKeyFile(content: Uint8Array): Uint8Array {
  const text = printableText(content)?.replaceAll(/\s/g, '');
  if (text === '') throw new DecodeError('is empty');
  const secret = text === undefined ? withoutLineBreak(content) : decodeKeyText(text);
  if (secret.length === KEY_BYTES) return secret;
  throw new DecodeError(`holds a key of ${secret.length} bytes, but ${KEY_BYTES} are needed`);
}

function printableText(content: Uint8Array): string | undefined {
  try {
    const text = decodeText(content);
    return /^[ -~\t\r\n]*$/.test(text) ? text : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Removes a final LF or CRLF after a raw key. Three bytes are examined, so that a CRLF with more
 * data after it does not match.
 */
function withoutLineBreak(content: Uint8Array): Uint8Array {
  const rest = String.fromCharCode(...content.subarray(KEY_BYTES, KEY_BYTES + 3));
  return /^\r?\n$/.test(rest) ? content.subarray(0, KEY_BYTES) : content;
}

function decodeKeyText(text: string): Uint8Array {
  if (/^([\da-f]{2})+$/i.test(text)) return Buffer.from(text, 'hex');
  if (/^[\w+/-]+={0,2}$/.test(text)) return Buffer.from(text, 'base64');
  throw new DecodeError('holds text that is neither hexadecimal nor base64');
}
