/** Waits for a change of one key. */
import type { Consistency, KvCluster, Watch } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { Change } from '@kvstore/state-machine';
import { crash, type Revision } from '@kvstore/std';
import type { Waits } from '../waits.ts';

interface WatchedKey {
  readonly namespace: string;
  readonly key: Uint8Array;
  readonly consistency?: Consistency;
}

type WaitResult = 'changed' | 'late' | 'stopping' | Failure;

export const isRemoval = ({ record }: Change): boolean => record.kind === 'tombstone';

/**
 * Waits for a change after revision `after` for which `matches` is true. Returns 'late' if there is
 * none within `timeoutMs`, and 'stopping' if the gateway stops first. If `otherCause` resolves, that
 * counts as a change.
 */
export function keyChange(
  client: KvCluster,
  waits: Waits,
  { namespace, key, consistency }: WatchedKey,
  after: Revision,
  timeoutMs: number,
  matches: (change: Change) => boolean = () => true,
  otherCause?: Promise<void>,
): Promise<WaitResult> {
  return new Promise((resolve) => {
    const settle = (result: WaitResult): void => {
      clearTimeout(timer);
      cancelOnStop();
      watch.close();
      resolve(result);
    };
    const timer = setTimeout(() => settle('late'), timeoutMs);
    const cancelOnStop = waits.onStop(() => settle('stopping'));
    otherCause?.then(() => settle('changed')).catch(crash);
    const range = { kind: 'key' as const, namespace, key };
    const watch: Watch = client.watch(
      { range, after, timeoutMs, consistency },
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
