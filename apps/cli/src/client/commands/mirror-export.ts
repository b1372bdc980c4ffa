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
const ALL_NAMESPACES = { only_namespace: '*' } as const;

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
 * Fetches the value if the feed's page omitted it, by asking for that one change with `large_value`.
 * `after` is the feed's cursor just before the change.
 */
async function withLargeValue(kv: KvClient, change: Change, after: string): Promise<Row> {
  const { omitted_bytes: omitted, ...others } = change;
  if (!omitted) return others;
  const request = { ...ALL_NAMESPACES, after, limit: 1, large_value: true };
  const { changes = [] } = await kv.call('Changes', request);
  const fetched = changes.find(({ id, omitted_bytes }) => id === change.id && !omitted_bytes);
  if (fetched === undefined) {
    throw new CommandError(
      `the value of ${JSON.stringify(change.key)} at revision ${change.mod_revision} cannot be read`,
    );
  }
  const { value, encoding, content_encoding } = fetched;
  return { ...others, value, encoding, content_encoding };
}

function explainCompaction(error: unknown): never {
  if (!KvError.is(error, 'REVISION_COMPACTED')) throw error;
  const remedy = '--from prints the later writes, and `kvstore export` the current keys';
  throw new CommandError(`${error.message.replace(/[.]$/, '')}. ${remedy}`, undefined, error.code);
}
