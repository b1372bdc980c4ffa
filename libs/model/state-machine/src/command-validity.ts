/**
 * Validates commands against their limits when they are applied. Gateways refuse invalid commands
 * first, but the state machine does not trust gateways. The checks are the same on every replica.
 * After them, every field fits its storage format.
 *
 * Each `invalid…` function returns the violated rule as text, or undefined if its input is valid.
 */
import { isCount } from '@kvstore/std';
import { MESSAGE_BYTES_MAX } from './authors/attribution.ts';
import type { Content } from './commands/content.ts';
import type { RegisterSessionCommand } from './commands/session.ts';
import type { Tag, Write } from './commands/write.ts';
import { utf8Length } from './records/fixed-fields.ts';
import { LOG_TIME_MAX } from './expiry/log-time.ts';

const KEY_BYTES_MAX = 1024;
const NAMESPACE_BYTES_MAX = 63;
const CONTENT_TYPE_BYTES_MAX = 255;
const CONTENT_ENCODING_CHARACTERS_MAX = 64;
const TAGS_MAX = 16;
const TAG_NAME_BYTES_MAX = 64;
const TAG_VALUE_BYTES_MAX = 256;
const PRINCIPAL_BYTES_MAX = 255;
const IDEMPOTENCY_KEY_BYTES_MAX = 255;
const LEASE_TTL_MS_MIN = 1_000;
const LEASE_TTL_MS_MAX = 86_400_000;
const WIDE_LEASE_TTL_MS_MAX = 9e12;
const DOT = 0x2e;
const UNDERSCORE = 0x5f;
const HYPHEN = 0x2d;

/**
 * Checks the fields that all writes have. `principal` and `digest` (a hash of the request) are
 * checked only if the write has an idempotency key, with which they serve to recognize a retry.
 */
export function invalidWrite(command: Write): string | undefined {
  if (!isNamespace(command.namespace)) return 'namespace must match [a-z0-9][a-z0-9._-]{0,62}';
  if (command.message !== undefined && exceedsBytes(command.message, MESSAGE_BYTES_MAX))
    return 'a message has at most 1024 bytes';
  if (command.idempotencyKey === undefined) return undefined;
  if (utf8Length(command.idempotencyKey) > IDEMPOTENCY_KEY_BYTES_MAX) {
    return 'an idempotency key has at most 255 bytes';
  }
  if (utf8Length(command.principal) > PRINCIPAL_BYTES_MAX) {
    return 'a principal has at most 255 bytes';
  }
  return isCount(command.digest) ? undefined : 'a digest is an integer of 53 bits';
}

export function invalidSession(command: RegisterSessionCommand): string | undefined {
  return isDuration(command.ttlMs) ? undefined : 'ttl must be 1 to 2^53-1 ms';
}

/** Whether the text matches `[a-z0-9][a-z0-9._-]{0,62}`. */
export function isNamespace(text: string): boolean {
  if (text.length > NAMESPACE_BYTES_MAX || !isName(text)) return false;
  return isLetterOrDigit(text.charCodeAt(0));
}

export function isKey(key: Uint8Array): boolean {
  return key.length >= 1 && key.length <= KEY_BYTES_MAX;
}

export function invalidKey(key: Uint8Array): string | undefined {
  return isKey(key) ? undefined : 'a key has 1 to 1024 bytes';
}

export function invalidTtl(ttlMs: number | 'keep' | undefined): string | undefined {
  const isValid = ttlMs === undefined || ttlMs === 'keep' || isDuration(ttlMs);
  return isValid ? undefined : 'ttl must be 1 to 2^53-1 ms';
}

/**
 * A lease's TTL ranges from a second to a day. The upper limit ensures that the keys of a dead
 * client are gone within a day. `isWide` marks an etcd-style lease, which may last up to etcd's own
 * maximum.
 */
export function invalidLeaseTtl(ttlMs: number, isWide: boolean): string | undefined {
  const max = isWide ? WIDE_LEASE_TTL_MS_MAX : LEASE_TTL_MS_MAX;
  if (isCount(ttlMs) && ttlMs >= LEASE_TTL_MS_MIN && ttlMs <= max) return undefined;
  return `a lease lives for 1 s to ${isWide ? `${max / 1_000} s` : '24 h'}`;
}

export function invalidContent(content: Content): string | undefined {
  const { contentType, tags, ttlMs, contentEncoding = '', lease } = content;
  const invalid = invalidTtl(ttlMs) ?? invalidRestored(content);
  if (invalid !== undefined) return invalid;
  if (content.keptCreateRevision === 0) return 'a create revision is at least 1';
  if (lease !== undefined && ttlMs !== undefined) return 'a key has a time to live or a lease';
  if (exceedsBytes(contentType, CONTENT_TYPE_BYTES_MAX)) {
    return 'a content type has at most 255 bytes';
  }
  if (contentEncoding.length > CONTENT_ENCODING_CHARACTERS_MAX) {
    return 'a content encoding has at most 64 characters';
  }
  if (tags.length > TAGS_MAX) return 'a value has at most 16 tags';
  return tags.every(isTag)
    ? undefined
    : 'a tag is [a-z0-9._-]{1,64} with a value of at most 256 bytes';
}

function invalidRestored({ restored, ttlMs, lease }: Content): string | undefined {
  if (restored === undefined) return undefined;
  const { version, createdAt, updatedAt, expiresAt = 0 } = restored;
  if ((ttlMs ?? lease) !== undefined) return 'a restored key has no time to live and no lease';
  if (version < 1 || version > 2 ** 52) return 'a restored version is between 1 and 2^52';
  const isInRange = Math.max(createdAt, updatedAt, expiresAt) <= LOG_TIME_MAX;
  return isInRange ? undefined : 'a restored time is before the year 10000';
}

function isTag(tag: Tag): boolean {
  if (tag.name.length > TAG_NAME_BYTES_MAX || !isName(tag.name)) return false;
  return !exceedsBytes(tag.value, TAG_VALUE_BYTES_MAX);
}

/** Measures the UTF-8 length only if the text may be too long. A UTF-16 unit takes up to three bytes. */
function exceedsBytes(text: string, bytes: number): boolean {
  return 3 * text.length > bytes && utf8Length(text) > bytes;
}

function isDuration(ms: number): boolean {
  return isCount(ms) && ms >= 1;
}

/** Whether the text matches `[a-z0-9._-]+`. */
function isName(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (!isLetterOrDigit(unit) && !isNamePunctuation(unit)) return false;
  }
  return text.length > 0;
}

function isNamePunctuation(unit: number): boolean {
  return unit === DOT || unit === UNDERSCORE || unit === HYPHEN;
}

function isLetterOrDigit(unit: number): boolean {
  return (unit >= 0x61 && unit <= 0x7a) || (unit >= 0x30 && unit <= 0x39);
}
