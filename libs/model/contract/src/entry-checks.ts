/**
 * Validators for keys and the attributes of values. The gateway checks each write with them, and
 * `kvstore import` checks a whole file before its first write. Each check returns a `Failure`, or
 * undefined if the input is valid.
 */
import type { Tag } from '@kvstore/state-machine';
import { encodeUtf8 } from '@kvstore/std';
import { failure, type Failure, invalidRequest } from './errors.ts';
import { Limits } from './limits.ts';

const TAG_NAME = /^[a-z0-9._-]{1,64}$/;
/** Matches only lone surrogates, because in Unicode mode a pair is one code point. */
const LONE_SURROGATE = /\p{Surrogate}/u;
const PRINTABLE = /^[\x20-\x7e]+$/;

export function checkKeyLength(bytes: number): Failure | undefined {
  if (bytes === 0) return invalidRequest('The key is empty.', 'key');
  if (bytes <= Limits.keyBytesMax) return undefined;
  return failure(
    'KEY_TOO_LONG',
    `The key has ${bytes} bytes, but the limit is ${Limits.keyBytesMax}.`,
    { extra: { field: 'key' } },
  );
}

export function checkMediaType(contentType: string): Failure | undefined {
  const fits = contentType.length <= Limits.contentTypeBytesMax && PRINTABLE.test(contentType);
  if (fits) return undefined;
  return invalidRequest(
    `A content type must be 1 to ${Limits.contentTypeBytesMax} printable ASCII characters.`,
  );
}

/** Codings in which a value may be stored, by their names in HTTP. */
export const CONTENT_CODINGS = ['gzip', 'br', 'zstd'] as const;
export type ContentCoding = (typeof CONTENT_CODINGS)[number];

export function isContentCoding(name: string): name is ContentCoding {
  return CONTENT_CODINGS.some((each) => each === name);
}

export function checkContentEncoding(name: string | undefined): Failure | undefined {
  if (name === undefined || isContentCoding(name)) return undefined;
  return invalidRequest(`A content encoding must be one of ${CONTENT_CODINGS.join(', ')}.`);
}

export function checkTags(tags: readonly Tag[]): Failure | undefined {
  if (tags.length === 0) return undefined;
  if (tags.length > Limits.tagsMax)
    return invalidRequest(`A key can have at most ${Limits.tagsMax} tags.`);
  const names = new Set<string>();
  for (const { name, value } of tags) {
    if (!TAG_NAME.test(name)) return invalidRequest('A tag name must match [a-z0-9._-]{1,64}.');
    if (names.has(name)) return invalidRequest(`The tag ${name} is given twice.`);
    if (LONE_SURROGATE.test(value) || exceedsUtf8Bytes(value, Limits.tagValueBytesMax)) {
      return invalidRequest(
        `A tag value must be at most ${Limits.tagValueBytesMax} bytes of UTF-8.`,
      );
    }
    names.add(name);
  }
  return undefined;
}

export function checkTtl(ttlMs: number | 'keep' | undefined): Failure | undefined {
  if (ttlMs === undefined || ttlMs === 'keep') return undefined;
  if (Number.isSafeInteger(ttlMs) && ttlMs >= 1 && ttlMs <= Limits.ttlMsMax) return undefined;
  return invalidRequest('A time to live must be from 1 ms to 36500 days.', 'ttl_seconds');
}

/**
 * Whether `text` takes more than `bytes` bytes in UTF-8. A UTF-16 code unit takes at most three
 * bytes, so a short text need not be encoded to find out.
 */
function exceedsUtf8Bytes(text: string, bytes: number): boolean {
  return 3 * text.length > bytes && encodeUtf8(text).length > bytes;
}
