/**
 * The checks that every command must pass to store values: leases, then the work limit, then value
 * constraints such as indexes, then quotas. A command can insert two steps of its own through a
 * `WritePlan`, and they may refuse it too.
 *
 * Invariants
 *   1. The checks run before the first write of a command, because nothing is rolled back.
 *   2. Their order must never change. The first refusal is stored as the command's outcome, so
 *      replicas of all versions must find the same one.
 */
import {
  type Growth,
  type KeyChange,
  type KeyChanges,
  type KeyGrowth,
  keyGrowthsOf,
  type KeyWrite,
  netGrowth,
} from './key-change.ts';
import type { Keyspace } from './keyspace.ts';
import { refusedByLease } from '../leases/leased-keys.ts';
import type { Rejected } from '../outcomes/outcome.ts';
import { quotaChargeOf, type Upload } from '../uploads/upload-table.ts';
import { refusedByWork } from '../work/work-refusals.ts';

/**
 * Describes how a command differs from a plain put. Each method is called only when a check needs
 * its result.
 */
export interface WritePlan {
  /** Fills in the values that the command does not carry, such as the result of adding to a counter. */
  resolveValues?(): Rejected | undefined;
  /** The work of the command's changes that are not listed in `writes`, such as the deletes of a range. */
  readonly otherWork?: number;
  /** The keys whose values change. Default: all of the writes. */
  changes?(): KeyChanges;
  /** Whether a refusal says which operation of the transaction caused it. */
  readonly namesOperations?: boolean;
  /**
   * For a large value that was uploaded in chunks: refuses the command if the upload is missing or
   * incomplete.
   */
  checkUpload?(): Rejected | undefined;
  /** How much the command adds to the namespace's quota usage. Default: the net growth of the changes. */
  readonly growth?: Growth;
  /** The same for each key with counters of its own. Default: the growths of the changes. */
  readonly keyGrowths?: readonly KeyGrowth[];
  /** The command's uploads, which have added their bytes to the usage already. */
  readonly uploads?: { readonly staged: readonly Upload[] } | undefined;
}

/**
 * Checks `writes`, which are all made in one revision. Returns the first refusal, or undefined if
 * they may be carried out.
 */
export function refusedByChecks(
  keyspace: Keyspace,
  namespace: string,
  writes: readonly KeyWrite[],
  plan?: WritePlan,
): Rejected | undefined {
  return (
    refusedByLease(keyspace, namespace, writes) ??
    plan?.resolveValues?.() ??
    refusedByWork(keyspace, writes, plan?.otherWork) ??
    refusedByValues(keyspace, writes, plan) ??
    plan?.checkUpload?.() ??
    refusedByGrowth(keyspace, namespace, writes, plan) ??
    refusedByKeyGrowth(keyspace, namespace, writes, plan)
  );
}

function refusedByValues(
  { features }: Keyspace,
  writes: readonly KeyWrite[],
  plan: WritePlan | undefined,
): Rejected | undefined {
  if (!writes.some(changesDerivedData)) return undefined;
  return features.refuseValues(plan?.changes?.() ?? writes, plan?.namesOperations ?? false);
}

/** Whether the change stores a value from which a feature derives data, such as index rows. */
export function changesDerivedData({ loadedKey, content }: KeyChange): boolean {
  return loadedKey.derived !== undefined && content !== undefined;
}

function refusedByGrowth(
  { features }: Keyspace,
  namespace: string,
  writes: readonly KeyWrite[],
  plan: WritePlan | undefined,
): Rejected | undefined {
  if (!features.isMetered(namespace)) return undefined;
  const growth = plan?.growth ?? netGrowth(plan?.changes?.() ?? writes);
  const chargedBytes = plan?.uploads?.staged.reduce((sum, each) => sum + quotaChargeOf(each), 0);
  return features.refuseGrowth(namespace, growth, chargedBytes ?? 0);
}

function refusedByKeyGrowth(
  { features }: Keyspace,
  namespace: string,
  writes: readonly KeyWrite[],
  plan: WritePlan | undefined,
): Rejected | undefined {
  if (!writes.some(hasMetering)) return undefined;
  const growths = plan?.keyGrowths ?? keyGrowthsOf(plan?.changes?.() ?? writes);
  return features.refuseKeyGrowth(namespace, growths, plan?.uploads?.staged ?? []);
}

function hasMetering({ loadedKey }: KeyWrite): boolean {
  return loadedKey.metering !== undefined;
}
