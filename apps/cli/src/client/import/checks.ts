/**
 * Checks that the keys of a file can be written as they are. The store's limits are checked here
 * too, before anything is sent.
 */
import { KvError } from '@kvstore/client';
import {
  checkContentEncoding,
  checkKeyLength,
  checkMediaType,
  checkTags,
  checkTtl,
  failure,
  type Failure,
  Limits,
} from '@kvstore/contract';
import { CommandError } from '../../command-error.ts';
import { exitCodeOf } from '../exit-codes.ts';
import { quoted } from '../quoted.ts';
import { causeOf } from '../partial-failure.ts';
import type { StoreClock } from '@kvstore/client/folders';
import { type Imported, Unreadable, utf8Of } from './imported.ts';

export interface ImportTarget {
  readonly prefix: string;
  readonly namespace: string;
  /** Whether the user named the namespace explicitly, which allows importing keys from another namespace. */
  readonly isNamespaceGiven: boolean;
  readonly clock: StoreClock;
}

/**
 * Yields the records with the prefix prepended to their keys. Throws `CommandError` at the first
 * record that cannot be written.
 */
export async function* validateRecords(
  records: AsyncIterable<Imported>,
  target: ImportTarget,
): AsyncGenerator<Imported> {
  // A record may name the namespace that it comes from, and all records must name the same one.
  // Without `--namespace`, this source namespace must equal the target namespace. With
  // `--namespace`, any source namespace is allowed, and the first record that names one sets it.
  let sourceNamespace = target.isNamespaceGiven ? undefined : target.namespace;
  let previous: Imported | undefined;
  for await (const given of records) {
    const record = { ...given, key: target.prefix + given.key };
    const { place, key, namespace, expiresAt } = record;
    sourceNamespace ??= namespace;
    if (namespace !== undefined && namespace !== sourceNamespace) {
      const cause = target.isNamespaceGiven
        ? `earlier keys belong to ${quoted(sourceNamespace ?? '')}: import each namespace separately`
        : 'name the namespace to import into with --namespace';
      throw new Unreadable(
        place,
        `the key belongs to the namespace ${quoted(namespace)}; ${cause}`,
      );
    }
    // The last write wins, so adjacent versions of a key must come oldest first.
    if (previous !== undefined && isOlderVersion(record, previous)) {
      const cause = `an older version of ${quoted(key)} would replace the newer one: keep only one`;
      throw new Unreadable(place, cause);
    }
    // A key that has already expired is not an error, because the writer skips it. Using at least 1
    // ms lets it pass the check.
    const ttlMs =
      expiresAt === undefined ? record.ttlMs : Math.max(await target.clock.msUntil(expiresAt), 1);
    const refusal = limitViolationOf(record) ?? checkTtl(ttlMs);
    if (refusal !== undefined)
      throw writeFailedError(record, new KvError(refusal.code, refusal.detail));
    previous = record;
    yield record;
  }
}

function isOlderVersion(record: Imported, other: Imported): boolean {
  if (record.key !== other.key || record.revision === undefined) return false;
  return record.revision < (other.revision ?? 0);
}

function limitViolationOf(record: Imported): Failure | undefined {
  const { place, key, value, contentType, contentEncoding, tags = {} } = record;
  // A few records can be written only in a transaction, which has a lower limit for values.
  const max = needsTransaction(record) ? Limits.inlineBytesMax : Limits.valueBytesMax;
  if (value.length > max) {
    return failure('VALUE_TOO_LARGE', `The value has ${value.length} bytes, the limit is ${max}.`);
  }
  return (
    checkKeyLength(utf8Of(key, place).length) ??
    (contentType === undefined ? undefined : checkMediaType(contentType)) ??
    checkContentEncoding(contentEncoding) ??
    checkTags(Object.entries(tags).map(([name, text]) => ({ name, value: text })))
  );
}

/**
 * Whether the record must be written in a transaction. A plain put sends the key in the URL, which
 * cannot express `.` and `..`. A plain put also sends the content type in a header, which loses
 * surrounding spaces.
 */
export function needsTransaction({ key, contentType = '' }: Imported): boolean {
  return key === '.' || key === '..' || contentType !== contentType.trim();
}

export function writeFailedError({ place, key }: Imported, error: unknown): CommandError {
  const code = error instanceof KvError ? error.code : undefined;
  const message = `${place}: ${quoted(key)}: ${causeOf(error)}`;
  return new CommandError(message, exitCodeOf(error), code);
}
