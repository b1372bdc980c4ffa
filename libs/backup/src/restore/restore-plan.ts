/**
 * Works out what a restore will change, and runs every check that can refuse it. It only reads, so
 * it is all that a dry run does.
 *
 * The cluster's definitions, such as quotas and indexes, stay in force during a restore. A refusal
 * names no key, because a user with permission to restore may not have permission to read.
 */
import { createHash } from 'node:crypto';
import type {
  DefinitionKind,
  FoundDefinition,
  PreviewedKey,
  RestorePreview,
} from '@kvstore/state-machine';
import { sharesPrefix } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { countLive } from '../scratch/count-live.ts';
import { asStored } from '../scratch/live-keys.ts';
import { type Counts, NamespacePlan, NO_COUNTS } from './changes/namespace-plan.ts';
import {
  type ComparedKey,
  nameOf,
  RangeComparison,
  type RangeComparisonOptions,
} from './changes/range-comparison.ts';
import { orderRefusal } from './creation-order.ts';
import type { RestoreTarget } from './restore-target.ts';

export interface PlanOptions extends RangeComparisonOptions {
  readonly cluster: RestoreTarget;
  /** Called for each key of the backup that was compared. */
  readonly onCompared: () => void;
}

export interface RestorePlan {
  readonly comparison: RangeComparison;
  readonly counts: Counts;
  /** Equal for two plans if they write and delete the same keys, and write the same versions of them. */
  readonly digest: string;
  /** The namespaces that differ. `isLimited` says whether one has a quota. */
  readonly namespaces: readonly { readonly plan: NamespacePlan; readonly isLimited: boolean }[];
}

const DIGEST_DIGITS = 16;

interface Rule {
  readonly definition: FoundDefinition;
  readonly policy: DefinitionKind['restore'];
}

/** Throws `BackupError` REFUSED. */
export async function planRestore(options: PlanOptions): Promise<RestorePlan> {
  const comparison = new RangeComparison(options);
  const rules = Map.groupBy(await rulesOf(options), ({ definition }) => definition.id.namespace);
  const counts = { ...NO_COUNTS };
  const namespaces = [];
  const hash = createHash('sha256');
  for (const namespace of await comparison.namespaces()) {
    const plan = new NamespacePlan(comparison, namespace);
    await plan.survey((compared) => {
      if (compared.earlier !== undefined) options.onCompared();
      if (compared.action !== 'keep') hash.update(describeChange(namespace, compared));
    });
    for (const name of Object.keys(counts) as (keyof Counts)[]) counts[name] += plan.counts[name];
    if (plan.changedKeys === 0) continue;
    const own = rules.get(namespace) ?? [];
    await expectAllowed(plan, own, comparison, options);
    namespaces.push({ plan, isLimited: own.some(({ policy }) => policy.limitsUsage === true) });
  }
  return { comparison, counts, namespaces, digest: hash.digest('hex').slice(0, DIGEST_DIGITS) };
}

/** It leaves out the present value, so that a restore can be confirmed while clients keep writing a key. */
function describeChange(namespace: string, { key, action, earlier }: ComparedKey): string {
  const { createRevision, version, updatedAt, expiresAt } = earlier ?? {};
  return JSON.stringify([
    namespace,
    nameOf(key),
    action,
    createRevision,
    version,
    updatedAt,
    expiresAt,
  ]);
}

/** The cluster's definitions that can refuse a key. */
async function rulesOf({ cluster, scratch }: PlanOptions): Promise<readonly Rule[]> {
  const rules: Rule[] = [];
  for (const { name, restore: policy } of scratch.definitionKinds.all) {
    if (policy.findObstacle === undefined) continue;
    for (const definition of await cluster.definitions(name)) rules.push({ definition, policy });
  }
  return rules;
}

async function expectAllowed(
  plan: NamespacePlan,
  rules: readonly Rule[],
  comparison: RangeComparison,
  options: PlanOptions,
): Promise<void> {
  const { scratch } = options;
  const indexes = rules.flatMap(
    ({ definition, policy }) => policy.uniqueValues?.(definition) ?? [],
  );
  if (indexes.length > 0) {
    await plan.findExchanges((key) =>
      indexes.flatMap((valuesOf, i) => valuesOf(key).map((value) => `${i} ${value}`)),
    );
  }
  const preview = previewOf(plan, comparison, options);
  for (const { definition, policy } of rules) {
    const losesOrder =
      !options.keepsCreation && policy.ordersByCreation?.(definition.body, comparison.prefix);
    if (losesOrder && plan.counts.writtenKeys > 0)
      throw orderRefusal(scratch.definitionKinds.describe(definition.id));
    const obstacle = await policy.findObstacle?.(definition, preview);
    if (obstacle !== undefined) throw new BackupError('REFUSED', obstacle.cause, obstacle.remedy);
  }
}

function previewOf(
  plan: NamespacePlan,
  comparison: RangeComparison,
  { cluster, scratch, revision }: PlanOptions,
): RestorePreview {
  const { namespace } = plan;
  const isInRange = (key: Uint8Array): boolean =>
    key.length >= comparison.prefix.length &&
    sharesPrefix(key, comparison.prefix, comparison.prefix.length);
  return {
    prefix: comparison.prefix,
    steps: () => plan.preview(),
    stepsMax: plan.changedKeys,
    async *writtenKeys(prefix): AsyncGenerator<PreviewedKey> {
      for await (const { key, earlier, action, reason } of comparison.scan(namespace, prefix)) {
        if (earlier !== undefined && (action === 'put' || reason === 'equal'))
          yield { key, record: asStored(earlier) };
      }
    },
    writtenKeysMax: (prefix) => countLive(scratch, revision, { namespace, prefix }),
    async *presentKeys(prefix) {
      for await (const present of cluster.entries(namespace, prefix)) {
        const stays = !isInRange(present.key) || comparison.isLeftAlone(namespace, present);
        yield { ...present, stays };
      }
    },
  };
}
