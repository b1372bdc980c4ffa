/**
 * Bytes in JSON are text if they are valid UTF-8, and otherwise base64. The member `encoding` says
 * which, and applies to all bytes fields of a message.
 */
import { isUtf8 } from 'node:buffer';

export type Encoding = 'utf8' | 'base64';

/** The name of the member that gives the encoding of an object's bytes fields. */
export const ENCODING = 'encoding';

const BASE64 = /^(?:[A-Za-z0-9+/]*|[A-Za-z0-9_-]*)={0,2}$/;

export function encodingOf(bytes: Uint8Array): Encoding {
  return isUtf8(bytes) ? 'utf8' : 'base64';
}

export function textOfBytes(bytes: Uint8Array, encoding: Encoding): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(encoding);
}

/** Returns undefined for invalid base64. Accepts both alphabets (RFC 4648), with or without padding. */
export function bytesOfText(text: string, encoding: Encoding): Uint8Array | undefined {
  if (encoding === 'utf8') return Buffer.from(text, 'utf8');
  // Base64 comes in groups of four characters. Padding must fill the last group. Without padding,
  // that group may be shorter, but a single character (6 bits) cannot hold a byte.
  const remainder = text.length % 4;
  const hasValidLength = text.endsWith('=') ? remainder === 0 : remainder !== 1;
  return hasValidLength && BASE64.test(text) ? Buffer.from(text, 'base64') : undefined;
}
