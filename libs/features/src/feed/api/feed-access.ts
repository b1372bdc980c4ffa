/**
 * Access checks for a feed, the stream of changes to the keys with a prefix. A reader needs the
 * permissions to list and read the whole range: keys are never filtered out silently. A sink reads
 * its feed in the background, without a request, so it is checked against a stored identity.
 */
import { type Caller, type GuardedClient, keysWithPrefix, type Stores } from '@kvstore/service';
import type { ChangesQuery } from '@kvstore/state-machine';
import type { FeedRange, AccessCheck } from './feed.ts';
import type { Sink } from './sink.ts';

/** A query that needs the permissions for the range, and returns only the current revision. */
export function currentRevisionQuery({ namespace, prefix }: FeedRange): ChangesQuery {
  const keys = keysWithPrefix(Buffer.from(prefix));
  return { kind: 'changes', namespace, ...keys, at: undefined, bytesMax: 0 };
}

/**
 * Returns the caller's identity, without credentials. A sink stores it as its `owner`, for later
 * checks against the access rules.
 *
 * `isOwner` is unrelated to owning the sink: it means that the caller may do everything in the
 * store. `isKnown` means that the caller has authenticated as a user. `mapped` holds the roles that
 * the caller gets from its groups or as a guest, if any.
 */
export function ownerOf({ caller, claimValues }: GuardedClient): Sink['owner'] {
  const { principal, isOwner, isKnown, mapped } = caller;
  const owner = { principal, isOwner, isKnown, mapped, claimValues };
  return owner;
}

/**
 * Returns a check that fails if the sink's owner (who added or last resumed it) may no longer read
 * the sink's range.
 */
export function ownerAccessCheck(stores: Stores, { owner, settings }: Sink): AccessCheck {
  const client = clientOfOwner(stores, owner);
  const query = currentRevisionQuery(settings);
  return async () => {
    const refusal = await client.refusalOfQuery(query);
    if (refusal === undefined) return undefined;
    const advice =
      refusal.code === 'UNAUTHENTICATED'
        ? 'It is not a user of the store. Resume the sink as a user who may read them.'
        : `${refusal.detail} Grant the permission, or resume the sink as a user who has it.`;
    const detail = `Its owner, ${owner.principal}, may not read its keys. ${advice}`;
    return { ...refusal, code: 'PERMISSION_DENIED', detail };
  };
}

/** Returns a check of whether the sink's owner may see the authors and messages in its range. */
export function ownerAuthorsCheck(stores: Stores, { owner, settings }: Sink): () => boolean {
  const client = clientOfOwner(stores, owner);
  const query = currentRevisionQuery(settings);
  return () => client.maySeeAuthors(query);
}

/**
 * Rebuilds the caller from the stored identity. `claimValues` stands in for the owner's token: it
 * has the values of the claims that the owner's roles refer to.
 */
function clientOfOwner(stores: Stores, owner: Sink['owner']): GuardedClient {
  const claims = (name: string) => ({ value: owner.claimValues?.[name] });
  return stores.of({ kind: 'caller', ...owner, claims } satisfies Caller).client;
}
