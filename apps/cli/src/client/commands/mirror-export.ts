/**
 * Produces the lines of `mirror export`. After a failover, the former primary (the demoted region)
 * may hold writes that never reached its standby. The command prints that region's last writes. A
 * demoted region serves only past revisions, so every read here specifies a revision.
 *
 * The writes come from the change feed. Its pages omit large values, so each of those takes a
 * second request.
 */
import { type KvClient, KvError, type ReplyOf } from '@kvstore/client';
import { CommandError } from '../../command-error.ts';
import type { Row } from '../output.ts';

type Change = NonNullable<ReplyOf<'Changes'>['changes']>[number];

/** A region's lost writes are those of the whole store, whatever namespace the client has. */
const ALL_NAMESPACES = { only_namespace: '' } as const;

/**
 * Yields the changes from revision `from` on. As its cursor (`after`), the feed accepts a revision,
 * the id of a change, or a page's `next`. The cursor advances with each change, so that `withLargeValue`
 * can read that one change again.
 */
export async function* changesFrom(kv: KvClient, from: number): AsyncGenerator<Row, void> {
  let after = String(from - 1);
  for (;;) {
    const page = await kv.call('Changes', { ...ALL_NAMESPACES, after }).catch(explainCompaction);
    for (const change of page.changes ?? []) {
      // Skip leased keys, which are never copied to another region.
      if (!change.lease) yield await withLargeValue(kv, change, after);
      after = change.id ?? after;
    }
    if (page.more !== true) return;
    after = page.next ?? '';
  }
}

/**
 * Fetches the value if the feed's page omitted it: from a listing, or by asking the feed for that
 * one change with `large_value`. `after` is the feed's cursor just before the change.
 */
async function withLargeValue(kv: KvClient, change: Change, after: string): Promise<Row> {
  const { omitted_bytes: omitted, ...others } = change;
  if (!omitted) return others;
  // Prefer a listing, because older gateways cannot serve large values from the change feed. A
  // binary key cannot be named in a listing, so it needs the feed.
  const fetched = await (change.key_base64
    ? readValueFromFeed(kv, change, after)
    : readValueFromListing(kv, change));
  if (fetched === undefined) {
    throw new CommandError(
      `the value of ${JSON.stringify(change.key)} at revision ${change.mod_revision} cannot be read`,
    );
  }
  const { value, encoding, content_encoding } = fetched;
  return { ...others, value, encoding, content_encoding };
}

async function readValueFromFeed(kv: KvClient, { id }: Change, after: string) {
  const { changes = [] } = await kv.call('Changes', {
    ...ALL_NAMESPACES,
    after,
    limit: 1,
    large_value: true,
  });
  return changes.find((change) => change.id === id && !change.omitted_bytes);
}

/**
 * Reads one key at the revision of the change. Uses `list` because `get` at a revision fails for
 * the keys `.` and `..` on a 0.2.0 gateway.
 */
async function readValueFromListing(kv: KvClient, change: Change) {
  const { namespace = '', key = '', mod_revision: revision = 0 } = change;
  const [entry] = await Array.fromAsync(kv.namespace(namespace).list(key, { revision, limit: 1 }));
  return entry?.key === key ? entry.toJSON() : undefined;
}

function explainCompaction(error: unknown): never {
  if (!KvError.is(error, 'REVISION_COMPACTED')) throw error;
  const remedy = '--from prints the later writes, and `kvstore export` the current keys';
  throw new CommandError(`${error.message.replace(/[.]$/, '')}. ${remedy}`, undefined, error.code);
}
