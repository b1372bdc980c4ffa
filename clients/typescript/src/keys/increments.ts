/** Merges the waiting increments of a key into one addition, and gives each call its own sum. */
import { type MergeableWrite, MERGED_WRITES_MAX } from '../calls/merged-writes.ts';
import type { Pipeline } from '../calls/pipeline.ts';
import type { WriteItem } from '../calls/single-keys.ts';

const AMOUNT_MAX = Number.MAX_SAFE_INTEGER / MERGED_WRITES_MAX;

/** Returns undefined for an amount so large that a total might be rounded. */
export function mergeableIncrement(
  pipeline: Pipeline,
  item: WriteItem,
): MergeableWrite | undefined {
  const operation = item.buildOperation();
  const { by = 0, ttl_seconds: ttlSeconds } = operation;
  if (Math.abs(by) > AMOUNT_MAX) return undefined;
  return {
    namespace: item.namespace,
    key: item.key,
    // The store checks only the last sum. With one sign, no sum before it can overflow.
    scope: `${by < 0 ? 'subtract' : 'add'} ${ttlSeconds} ${item.scope}`,
    operation: 'Increment',
    options: item.options,
    amount: by,
    async send(writes, credentials, options) {
      const total = writes.reduce((sum, { amount = 0 }) => sum + amount, 0);
      const merged = { ...item, options, buildOperation: () => ({ ...operation, by: total }) };
      let sum = ((await pipeline.write(merged, credentials)) as number) - total;
      return writes.map(({ amount = 0 }) => (sum += amount));
    },
  };
}
