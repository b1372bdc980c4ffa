/**
 * Checks whether header fields form a valid HTTP/2 request (RFC 9113, sections 8.2, 8.3.1 and
 * 8.1.1). Pseudo-fields must be known, unique and first. Names must be in lower case.
 * Connection-specific fields and control octets are not allowed. Some clients send spaces around a
 * value. The spaces are not part of the value (RFC 9110, section 5.5), so callers remove them with
 * `trimValues` before the check, which refuses any that remain. They remain around pseudo-fields,
 * which are not trimmed.
 */
import type { HeaderField } from '../hpack/static-table.ts';

export type FieldsCheck =
  | { readonly kind: 'malformed'; readonly why: string }
  | { readonly kind: 'well-formed'; readonly contentLength: number | undefined };

const PSEUDO = new Set([':method', ':scheme', ':path', ':authority']);
const REQUIRED = [':method', ':scheme', ':path'];
/** Longest part of a name that is repeated in an error message. */
const NAME_LENGTH_MAX = 100;
const CONNECTION_SPECIFIC = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);
const TOKEN = /^[!#$%&'*+.^_`|~0-9a-z-]+$/;
// oxlint-disable-next-line no-control-regex
const FORBIDDEN = /[\0\r\n]|^[ \t]|[ \t]$/;
const SPACE_AT_EITHER_END = /^[ \t]|[ \t]$/;
const CONTENT_LENGTH = /^\d{1,15}$/;

export function trimValues(fields: readonly HeaderField[]): readonly HeaderField[] {
  if (!fields.some(isPadded)) return fields;
  return fields.map((field) =>
    isPadded(field) ? { name: field.name, value: trim(field.value) } : field,
  );
}

/**
 * Trims only spaces and tabs. `String.trim` would also remove octets such as 0xA0, which may be
 * part of a UTF-8 character.
 */
function trim(value: string): string {
  let start = 0;
  let end = value.length;
  while (start < end && isSpace(value, start)) start++;
  while (start < end && isSpace(value, end - 1)) end--;
  return value.slice(start, end);
}

function isSpace(value: string, at: number): boolean {
  return value[at] === ' ' || value[at] === '\t';
}

/**
 * Whether a value needs trimming. Pseudo-fields are never trimmed, so a padded one is refused: the
 * tolerance is only for values that users write.
 */
function isPadded({ name, value }: HeaderField): boolean {
  return !name.startsWith(':') && SPACE_AT_EITHER_END.test(value);
}

export function checkRequestFields(fields: readonly HeaderField[]): FieldsCheck {
  const pseudo = new Set<string>();
  let contentLength: number | undefined;
  let hasSeenRegularField = false;
  for (const { name, value } of fields) {
    if (FORBIDDEN.test(value)) return malformed(name, 'has a value that HTTP/2 does not allow');
    if (name.startsWith(':')) {
      if (hasSeenRegularField || !PSEUDO.has(name) || pseudo.has(name)) {
        return malformed(name, 'is unknown, or out of order');
      }
      pseudo.add(name);
      continue;
    }
    hasSeenRegularField = true;
    if (!isValidRegularField(name, value)) return malformed(name, 'is not allowed in HTTP/2');
    if (name !== 'content-length') continue;
    const differs = contentLength !== undefined && contentLength !== Number(value);
    if (differs || !CONTENT_LENGTH.test(value)) return malformed(name, 'is not a valid length');
    contentLength = Number(value);
  }
  for (const name of REQUIRED) if (!pseudo.has(name)) return malformed(name, 'is missing');
  return { kind: 'well-formed', contentLength };
}

function malformed(name: string, what: string): FieldsCheck {
  return { kind: 'malformed', why: `The header "${name.slice(0, NAME_LENGTH_MAX)}" ${what}.` };
}

/** Trailers have no pseudo-fields. */
export function checkTrailers(fields: readonly HeaderField[]): boolean {
  return fields.every(
    ({ name, value }) => isValidRegularField(name, value) && !FORBIDDEN.test(value),
  );
}

function isValidRegularField(name: string, value: string): boolean {
  if (!TOKEN.test(name) || CONNECTION_SPECIFIC.has(name)) return false;
  return name !== 'te' || value === 'trailers';
}
