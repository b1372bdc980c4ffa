/**
 * A restored key keeps its `create_revision`, so whatever orders by it keeps its order. Two things
 * can prevent that, and the restore then warns if an index depends on the order:
 *   - The feature level is below `KEPT_CREATION_LEVEL`.
 *   - Some keys are restored into a cluster in use, whose revision is below that of the backup. No
 *     key can be created at a future revision, and such a cluster cannot skip ahead, because that
 *     would drop its history.
 */
import { type DefinitionKinds, KEPT_CREATION_LEVEL } from '@kvstore/state-machine';
import type { LiveKey } from '../scratch/live-keys.ts';
import type { RestoreTarget } from './restore-target.ts';

const CAUSES = {
  level: `Keeping it needs feature level ${KEPT_CREATION_LEVEL}. Finish the upgrade, remove feature_level_limit, and restore again.`,
  revision:
    "This cluster's revision is below that of the backup. To keep the order, restore into a new cluster.",
} as const;

/** Describes the definitions that order keys by their creation, in one namespace or in all. */
export async function orderedByCreation(
  store: Pick<RestoreTarget, 'definitions'>,
  kinds: DefinitionKinds,
  namespace?: string,
): Promise<readonly string[]> {
  const described: string[] = [];
  for (const { name, restore } of kinds.all) {
    if (restore.ordersByCreation === undefined) continue;
    for (const { id, body } of await store.definitions(name)) {
      const isInRange = namespace === undefined || id.namespace === namespace;
      if (isInRange && restore.ordersByCreation(body)) described.push(kinds.describe(id));
    }
  }
  return described;
}

/** `affected` is the result of `orderedByCreation`. */
export function lostOrderWarnings(
  affected: readonly string[],
  cause: keyof typeof CAUSES,
): readonly string[] {
  const [first] = affected;
  if (first === undefined) return [];
  const others = affected.length > 1 ? ` and ${affected.length - 1} more` : '';
  return [
    `The order of creation was not kept, so ${first}${others} will list the restored keys by name. ${CAUSES[cause]}`,
  ];
}

export async function* withoutCreateRevisions(
  keys: AsyncIterable<LiveKey>,
): AsyncGenerator<LiveKey> {
  for await (const key of keys) yield { ...key, createRevision: undefined };
}
