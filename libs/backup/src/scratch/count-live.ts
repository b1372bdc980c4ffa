/**
 * Counts the keys of a scratch store (a backup restored to a temporary folder) that were live at a
 * revision, including leased keys.
 */
import type { NamespacesPosition, RangeQuery } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { KeySelection } from './live-keys.ts';
import type { ScratchStore } from './scratch-store.ts';

const EMPTY = new Uint8Array(0);

/** Builds a query that counts the keys of a range. The result may span several pages. */
export function countQuery(
  namespace: string,
  prefix: Uint8Array,
  { at, resumeAt }: Partial<Pick<RangeQuery, 'at' | 'resumeAt'>>,
): RangeQuery {
  return {
    kind: 'range',
    give: 'count',
    namespace,
    prefix,
    from: EMPTY,
    to: undefined,
    reverse: false,
    delimiter: undefined,
    limit: 1,
    bytesMax: 0,
    at,
    resumeAt,
  };
}

export function countLive(
  scratch: ScratchStore,
  revision: Revision,
  { namespace, prefix = EMPTY }: KeySelection,
): number {
  const at = { revision, logTime: undefined };
  let count = 0;
  if (namespace === undefined) {
    let resumeAt: NamespacesPosition | undefined;
    do {
      const page = scratch.query({ kind: 'namespaces', at, resumeAt });
      for (const { keys } of page.namespaces) count += keys;
      ({ resumeAt } = page);
    } while (resumeAt !== undefined);
    return count;
  }
  let resumeAt: Uint8Array | undefined;
  do {
    const page = scratch.query(countQuery(namespace, prefix, { at, resumeAt }));
    count += page.count;
    ({ resumeAt } = page);
  } while (resumeAt !== undefined);
  return count;
}
