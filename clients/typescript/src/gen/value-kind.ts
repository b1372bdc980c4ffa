// Generated from libs/platform/std/src/values/value-kind.ts by `npm run generate`: change that file instead.
/**
 * Whether a stored value is JSON, text or bytes. The first row that applies decides:
 *
 *   compressed, or not UTF-8                   bytes
 *   application/octet-stream, or no type       bytes
 *   application/json, application/…+json       JSON
 *   any other type, such as that of `curl -d`  text
 *
 * What the content looks like never counts: the text `5` is no number. The TypeScript client gets a
 * generated copy of this file, and the Python client is held to `testdata/kinds.json`.
 */
export type ValueKind = 'json' | 'text' | 'bytes';

/** The type that a value of each kind gets if its writer names none. */
export const JSON_TYPE = 'application/json';
export const TEXT_TYPE = 'text/plain';
export const BYTES_TYPE = 'application/octet-stream';

const JSON_TYPES = /^application\/(?:[^;\s]+\+)?json\s*(?:;|$)/i;
const BYTES_TYPES = /^(?:application\/octet-stream\s*(?:;|$)|$)/i;

export interface StoredForm {
  readonly contentType: string;
  readonly contentEncoding?: string | undefined;
  readonly isUtf8: boolean;
}

export function kindOfValue({ contentType, contentEncoding, isUtf8 }: StoredForm): ValueKind {
  return isUtf8 && !contentEncoding ? kindOfType(contentType) : 'bytes';
}

/** The kind of an uncompressed UTF-8 value with this content type. */
export function kindOfType(contentType: string): ValueKind {
  if (JSON_TYPES.test(contentType)) return 'json';
  return BYTES_TYPES.test(contentType) ? 'bytes' : 'text';
}

/** Returns the character set that a content type names, unless that is UTF-8. */
export function foreignCharsetOf(contentType: string): string | undefined {
  const [, charset = 'utf-8'] = /;\s*charset="?([^";\s]+)/i.exec(contentType) ?? [];
  return /^utf-?8$/i.test(charset) ? undefined : charset;
}
