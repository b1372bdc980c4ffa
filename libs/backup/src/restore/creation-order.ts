/**
 * A restored key keeps its `create_revision`, so whatever orders by it keeps its order. That is not
 * possible if some keys are restored into a cluster in use, whose revision is below that of the
 * backup. No key can be created at a future revision, and such a cluster cannot skip ahead, because
 * that would drop its history.
 *
 * The restore is then refused if an index of the cluster depends on the order. It warns of an index
 * that only the backup has.
 */
import type { DefinitionKinds } from '@kvstore/state-machine';
import { BackupError } from '../backup-error.ts';
import type { KeySelection } from '../scratch/live-keys.ts';
import type { RestoreTarget } from './restore-target.ts';

const CAUSE =
  "This cluster's revision is below that of the backup. To keep the order, restore into a new cluster.";

/** Describes the definitions that order keys by their creation, within a range. */
export async function orderedByCreation(
  store: Pick<RestoreTarget, 'definitions'>,
  kinds: DefinitionKinds,
  { namespace, prefix = new Uint8Array(0) }: KeySelection = {},
): Promise<readonly string[]> {
  const described: string[] = [];
  for (const { name, restore } of kinds.all) {
    if (restore.ordersByCreation === undefined) continue;
    for (const { id, body } of await store.definitions(name)) {
      const isInRange = namespace === undefined || id.namespace === namespace;
      if (isInRange && restore.ordersByCreation(body, prefix)) described.push(kinds.describe(id));
    }
  }
  return described;
}

/** `affected` is the result of `orderedByCreation`. */
export function lostOrderWarnings(affected: readonly string[]): readonly string[] {
  const [first] = affected;
  if (first === undefined) return [];
  const others = affected.length > 1 ? ` and ${affected.length - 1} more` : '';
  return [
    `The order of creation was not kept, so ${first}${others} will list the restored keys by name. ${CAUSE}`,
  ];
}

export function orderRefusal(index: string): BackupError {
  return new BackupError(
    'REFUSED',
    `${index} lists keys in the order of creation, which the restored keys would lose`,
    `${CAUSE} Or remove that index first.`,
  );
}
