/**
 * Support for the normalised caches of GraphQL clients, which store each object once, under its
 * `id`. This file builds the ids of entries, and reads back the entry that a mutation wrote, so
 * that such a cache can update itself.
 *
 * Invariant: a past version never has the same id as the key's current version. Otherwise a history
 * query would overwrite the current value in a cache, and all versions would merge into one object.
 */
import { refuse } from '@kvstore/contract';
import { DEFAULT_NAMESPACE } from '@kvstore/service';
import type { FieldInfo } from '../execution/plan.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import type { RequestFields } from '../messages.ts';
import { readVersion } from './read-entry.ts';

export interface KeyLocation {
  readonly namespace?: string | null | undefined;
  readonly key?: string | undefined;
}

interface Identified extends KeyLocation {
  readonly mod_revision?: number;
  readonly isPast?: boolean;
}

/** Whether a field's arguments name a revision or a time to read at. */
export function readsPast(args: Pick<RequestFields<'Get'>, 'revision' | 'time'>): boolean {
  return Boolean(args.revision || args.time);
}

/** Marks an entry that was read at a past revision. */
export function asPastVersion<Entry extends object>(entry: Entry): Entry {
  return { ...entry, isPast: true };
}

/**
 * Returns `namespace/key` for the current version, and `namespace@revision/key` for a past one. The
 * id is unambiguous, because a namespace contains neither `/` nor `@`.
 */
export function entryId({ namespace, key, mod_revision: revision, isPast }: Identified): string {
  const version = isPast === true ? `@${revision}` : '';
  return `${namespace || DEFAULT_NAMESPACE}${version}/${key}`;
}

/**
 * Converts an entry id to the arguments of the `key` query. Revision 0 means the current version.
 * Throws `FailureException`.
 */
export function parseEntryId(id: string): RequestFields<'Get'> & { readonly revision: number } {
  const [, namespace, revision = 0, key] =
    /^([^/@]+)(?:@([1-9]\d*))?\/(.+)$/s.exec(id) ??
    refuse('The id is not an entry id: pass the id field of an Entry unchanged.');
  return { namespace, key, revision: Number(revision) };
}

/**
 * Reads the entry that a mutation wrote at `revision`, even if the key has changed since. Returns
 * null if nothing was written. Session consistency avoids a round trip to the leader.
 */
export function readWrittenEntry(
  { namespace, key }: KeyLocation,
  revision: number | undefined,
  context: GraphqlContext,
  info: FieldInfo,
): Promise<object | null> | null {
  if (!revision) return null;
  return readVersion(
    { namespace, key, revision, consistency: 'SESSION', minRevision: revision },
    context,
    info,
  );
}
