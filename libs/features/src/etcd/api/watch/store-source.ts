/** The store as a watch stream sees it, with the permissions of the stream's caller. */
import { boundsOf, withinWatchOptions, type GetResult } from '@kvstore/cluster-client';
import { type Failure, FailureException } from '@kvstore/contract';
import type { OperationContext } from '@kvstore/service';
import type { Change } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { historyOf } from '../kv/history.ts';
import { wholeValue } from '../kv/key-value.ts';
import type { EtcdRegistry } from '../registry.ts';
import { etcdSubjectOf } from '../subject.ts';
import type { WatchSource } from './watch-source.ts';

/**
 * The interval of `progress_notify`. It keeps the position of an idle watch well within the
 * retained history.
 */
const PROGRESS_MS = 5_000;

/**
 * For each change, the in-flight read of the key's entry before that change. Watches of different
 * callers share the read. Sharing bypasses no access check: a watch receives a change only if its
 * caller may read that key.
 */
const previousReads = new WeakMap<Change, Promise<GetResult>>();

export function storeSource(
  { keyspace, watches }: EtcdRegistry,
  context: OperationContext,
): WatchSource {
  const { namespace } = keyspace;
  const { client, timeoutMs } = context;
  return {
    namespace,
    memory: watches.memory,

    history: () => historyOf(keyspace, context).catch(unwrapFailure),
    value: (entry) => wholeValue(entry, context).catch(unwrapFailure),

    watch(range, after, output) {
      // `previous` is off, because the stream fetches previous entries itself, through
      // `readPrevious`.
      // `regionFence` decides in which regions the streams of this port stay open.
      const consistency = { kind: 'eventual' } as const;
      const target = { range, after, consistency, previous: false, progressMs: PROGRESS_MS };
      // The callback describes the watch for the audit log. In etcd's notation, an end of one zero
      // byte means no upper bound.
      return watches.watchInEtcdStream(context, target, output, () => {
        const { from: key, to = Uint8Array.of(0) } = boundsOf(range);
        return etcdSubjectOf(namespace, { key, range_end: range.kind === 'key' ? undefined : to });
      });
    },

    async readPrevious(change) {
      const shared = previousReads.get(change);
      const found = shared && (await shared);
      // Share only a successful read, because a failure may be specific to the other caller.
      if (found?.kind === 'found') return found;
      const { key, record } = change;
      const atRevision = (record.modRevision - 1) as Revision;
      // `withinWatchOptions` makes the storage wait until it has applied the change, without asking the
      // leader.
      const read = client.get(
        { namespace, key, atRevision, ...withinWatchOptions(record.modRevision) },
        timeoutMs,
      );
      previousReads.set(change, read);
      return read.finally(() => previousReads.delete(change));
    },
  };
}

function unwrapFailure(error: unknown): Failure {
  if (error instanceof FailureException) return error.failure;
  throw error;
}
