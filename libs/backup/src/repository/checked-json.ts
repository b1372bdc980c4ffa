/**
 * Human-readable JSON, with a checksum of its path and its content, and with a MAC if there is a
 * key. Whitespace may change; any other change is detected.
 *
 *   {"format": 1, …, "keyId": …, "checksum": SHA-256, "mac": HMAC-SHA-256}
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { z } from 'zod';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import type { BackupKey } from '../objects/backup-key.ts';
import { damaged, newerFormat } from '../objects/damage.ts';

const FORMAT = 1;
const REPORTED_FIELDS_MAX = 3;

export function encodeCheckedJson(
  path: string,
  fields: object,
  key: BackupKey | undefined,
): Uint8Array {
  const content = { format: FORMAT, ...fields, keyId: key?.id };
  const checked = checksumInput(path, content);
  const sums = { checksum: sha256Of(checked), mac: key?.macOf(checked) };
  return encodeUtf8(JSON.stringify({ ...content, ...sums }, undefined, 2));
}

/**
 * Returns the fields without the checksums. Throws `BackupError`. The MAC check is skipped if its
 * key is not among `keys`, so that backups can be listed without the key.
 */
export function decodeCheckedJson(
  path: string,
  bytes: Uint8Array,
  keys: readonly BackupKey[],
): Readonly<Record<string, unknown>> {
  const { checksum, mac, ...content } = parseObject(path, bytes);
  const { format, keyId } = content;
  if (typeof format === 'number' && format > FORMAT)
    throw newerFormat(path, `the format ${format}`);
  const checked = checksumInput(path, content);
  if (checksum !== sha256Of(checked)) throw damaged(path, 'fails its checksum');
  const key = keys.find((each) => each.id === keyId);
  if (key !== undefined && !macMatches(mac, key.macOf(checked))) {
    throw damaged(path, 'was changed by something that does not have the key');
  }
  return content;
}

/** Throws `BackupError` DAMAGED that names the file and the fields. */
export function checkedFields<Fields>(
  path: string,
  schema: z.ZodType<Fields>,
  fields: unknown,
): Fields {
  const { data, error } = schema.safeParse(fields);
  if (data !== undefined) return data;
  const invalidFields = error?.issues.map((issue) => issue.path.join('.') || issue.message) ?? [];
  throw damaged(
    path,
    `has invalid fields: ${invalidFields.slice(0, REPORTED_FIELDS_MAX).join(', ')}`,
    error,
  );
}

function parseObject(path: string, bytes: Uint8Array): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(decodeUtf8(bytes));
  } catch (error) {
    throw damaged(path, 'is not JSON', error);
  }
  if (typeof value === 'object' && value !== null) return value as Record<string, unknown>;
  throw damaged(path, 'is not a JSON object');
}

function checksumInput(path: string, content: object): string {
  try {
    return `${path}\n${JSON.stringify(content)}`;
  } catch (error) {
    // JSON that parses can still be nested too deeply to serialize again.
    throw damaged(path, 'is not valid backup JSON', error);
  }
}

function sha256Of(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function macMatches(mac: unknown, expected: string): boolean {
  if (typeof mac !== 'string') return false;
  const [given, expectedBytes] = [Buffer.from(mac), Buffer.from(expected)];
  return given.length === expectedBytes.length && timingSafeEqual(given, expectedBytes);
}
