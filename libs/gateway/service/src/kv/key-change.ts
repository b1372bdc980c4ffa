/** Waits for a change of one key. */
import type { KvCluster, Watch } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { Change } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';

interface WatchedKey {
  readonly namespace: string;
  readonly key: Uint8Array;
}

export const isRemoval = ({ record }: Change): boolean => record.kind === 'tombstone';

/**
 * Waits for a change after revision `after` for which `matches` is true. Returns 'late' if there is
 * none within `timeoutMs`.
 */
export function keyChange(
  client: KvCluster,
  { namespace, key }: WatchedKey,
  after: Revision,
  timeoutMs: number,
  matches: (change: Change) => boolean = () => true,
): Promise<'changed' | 'late' | Failure> {
  return new Promise((resolve) => {
    const settle = (result: 'changed' | 'late' | Failure): void => {
      clearTimeout(timer);
      watch.close();
      resolve(result);
    };
    const timer = setTimeout(() => settle('late'), timeoutMs);
    const range = { kind: 'key' as const, namespace, key };
    const watch: Watch = client.watch(
      { range, after, timeoutMs },
      {
        open: () => undefined,
        deliver: ({ changes }) => {
          const hasMatch = changes.some(matches);
          if (hasMatch) settle('changed');
          // Returning false pauses the watch.
          return !hasMatch;
        },
        end: settle,
      },
    );
  });
}
