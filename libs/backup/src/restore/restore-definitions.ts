/**
 * Restores stored definitions, such as quotas, indexes and schemas.
 *
 * Beforehand, `planDefinitions` predicts the restore's report. `copyDefinitions` adds the
 * definitions and corrects that prediction, and `pauseWarnings` lists those left paused.
 *
 * Invariants
 *   1. A full restore adds the definitions that the cluster lacks, and keeps those that it has.
 *      Gateways' claims to run a definition are not restored. Definitions that can be paused, such
 *      as sinks, end up paused: the cluster's own are paused before any key changes, and the
 *      backup's are added in that state. A partial restore changes no definitions.
 *   2. Definitions are added after the keys, because a quota that was restored first would refuse
 *      some keys of a namespace that was above its quota.
 *   3. A warning lists definitions that the cluster refuses or already has with different content.
 */
import type { RestoredSettings, SettingOutcome } from '@kvstore/contract';
import type {
  DefinitionId,
  DefinitionKind,
  DefinitionKinds,
  FoundDefinition,
} from '@kvstore/state-machine';
import type { ScratchStore } from '../scratch/scratch-store.ts';
import type { RestoreTarget } from './restore-target.ts';
import { settingOutcomeOf } from './settings-plan.ts';

export type DefinitionOutcomes = Omit<RestoredSettings, 'users' | 'roles' | 'limits' | 'retention'>;

interface Refusal {
  readonly id: DefinitionId;
  readonly why: string;
}

const WRITE_CONCURRENCY = 64;
const LISTED_MAX = 20;

/**
 * Predicts what the restore will report for each kind of definition, such as `restored` or `kept`.
 * Assumes that the cluster accepts every new definition. `scratch` is the temporary store that
 * holds the backup.
 */
export async function planDefinitions(
  scratch: ScratchStore,
  cluster: Pick<RestoreTarget, 'definitions'>,
  isFullRestore: boolean,
): Promise<DefinitionOutcomes> {
  const kinds = scratch.definitionKinds;
  const outcomes: Record<string, SettingOutcome> = {};
  for (const [reportField, group] of byReportField(kinds)) {
    if (reportField === undefined) continue;
    const existing = await definitionsOfKinds(cluster, group, kinds);
    const backedUp = group.flatMap(({ name }) => backedUpOfKind(scratch, name));
    const toAdd = backedUp.filter(({ id }) => !existing.has(kinds.describe(id)));
    outcomes[reportField] = settingOutcomeOf(toAdd.length, existing.size, isFullRestore);
  }
  return outcomes;
}

/**
 * Adds the backup's definitions to the cluster. Returns warnings, and corrections to the outcomes
 * that `planDefinitions` predicted. Safe to repeat.
 */
export async function copyDefinitions(
  scratch: ScratchStore,
  cluster: RestoreTarget,
): Promise<{ readonly warnings: readonly string[]; readonly outcomes: DefinitionOutcomes }> {
  const kinds = scratch.definitionKinds;
  const refused = await addAll(scratch, cluster);
  const warnings = refusalWarnings(refused, kinds);
  const outcomes: Record<string, SettingOutcome> = {};
  // Adding never overwrites a definition, so the cluster may have kept versions that differ from
  // the backup's. Find those.
  const differing: FoundDefinition[] = [];
  for (const [reportField, group] of byReportField(kinds)) {
    // Skip the kinds that users do not define, which have no `isEquivalent`.
    const compared = group.filter(({ restore }) => restore.isEquivalent !== undefined);
    const inCluster = await definitionsOfKinds(cluster, compared, kinds);
    let equivalentCount = 0;
    for (const backedUp of compared.flatMap(({ name }) => backedUpOfKind(scratch, name))) {
      const existing = inCluster.get(kinds.describe(backedUp.id));
      if (existing === undefined) continue;
      const { restore } = kinds.byName(backedUp.id.kind);
      if (restore.isEquivalent?.(backedUp.body, existing.body)) equivalentCount += 1;
      else differing.push(backedUp);
    }
    // `planDefinitions` assumed that nothing is refused. Correct its outcome if, after refusals,
    // the cluster has none of the backup's definitions of these kinds.
    const hasRefusal = refused.some(({ id }) => compared.some(({ name }) => name === id.kind));
    if (hasRefusal && equivalentCount === 0 && reportField !== undefined) {
      outcomes[reportField] = inCluster.size > 0 ? 'kept' : 'skipped';
    }
  }
  if (differing.length > 0) {
    warnings.push(
      `Not restored, because the cluster keeps its own, which differs from the backup's: ${formatNames(differing, kinds)}. To get the backup's, remove the cluster's and restore again with \`replace\`, or change it by hand.`,
    );
  }
  return { warnings, outcomes };
}

/** Returns one warning for each distinct reason of refusal. */
function refusalWarnings(refused: readonly Refusal[], kinds: DefinitionKinds): string[] {
  return [...new Set(refused.map(({ why }) => why))].map((why) => {
    const names = formatNames(
      refused.filter((each) => each.why === why),
      kinds,
    );
    const cause = why.replace(/^Nothing was changed: /, '').replace(/[.]$/, '');
    return `Not restored: ${names}. The cluster refused: ${cause}. Once that is fixed, add what is missing by hand.`;
  });
}

/** Adds all of the backup's definitions, and returns those that the cluster refuses. */
async function addAll(scratch: ScratchStore, cluster: RestoreTarget) {
  const refused: Refusal[] = [];
  for (const page of pagesOf(scratch, [])) {
    for (let at = 0; at < page.length; at += WRITE_CONCURRENCY) {
      const adding = page.slice(at, at + WRITE_CONCURRENCY).map(async (each) => {
        const why = await cluster.addDefinition(asRestored(each, scratch.definitionKinds));
        return why === undefined ? [] : [{ id: each.id, why }];
      });
      refused.push(...(await Promise.all(adding)).flat());
    }
  }
  return refused;
}

/**
 * Groups the kinds by the field that has their outcome in the restore's report. Those that are not
 * reported are under undefined.
 */
function byReportField(kinds: DefinitionKinds) {
  const fields = new Set(kinds.all.map(({ restore }) => restore.reportField));
  return Array.from(
    fields,
    (field) => [field, kinds.all.filter(({ restore }) => restore.reportField === field)] as const,
  );
}

/** The cluster's definitions of the kinds in `group`, by their descriptions. */
async function definitionsOfKinds(
  cluster: Pick<RestoreTarget, 'definitions'>,
  group: readonly DefinitionKind[],
  kinds: DefinitionKinds,
): Promise<ReadonlyMap<string, FoundDefinition>> {
  const found = new Map<string, FoundDefinition>();
  for (const { name } of group) {
    for (const each of await cluster.definitions(name)) found.set(kinds.describe(each.id), each);
  }
  return found;
}

function formatNames(
  all: readonly { readonly id: DefinitionId }[],
  kinds: DefinitionKinds,
): string {
  const named = all.slice(0, LISTED_MAX).map(({ id }) => kinds.describe(id));
  const more = all.length > LISTED_MAX ? `, and ${all.length - LISTED_MAX} more` : '';
  return `${named.join(', ')}${more}`;
}

/** Lets the definitions of a scratch store be listed like those of a cluster. */
export function definitionsIn(scratch: ScratchStore): Pick<RestoreTarget, 'definitions'> {
  return { definitions: async (kind) => backedUpOfKind(scratch, kind) };
}

/** Returns warnings that list the definitions left paused in the restored store. */
export async function pauseWarnings(
  store: Pick<RestoreTarget, 'definitions'>,
  kinds: DefinitionKinds,
): Promise<readonly string[]> {
  const warnings: string[] = [];
  for (const { name, restore } of kinds.all) {
    if (restore.pause === undefined) continue;
    // A restore pauses every definition of a kind that can be paused (invariant 1).
    const paused = await store.definitions(name);
    warnings.push(...restore.pause.warnings(paused.map(({ id }) => id)));
  }
  return warnings;
}

function asRestored(found: FoundDefinition, kinds: DefinitionKinds): FoundDefinition {
  const { pause } = kinds.byName(found.id.kind).restore;
  return pause === undefined ? found : { ...found, body: pause.pausedBody(found.body) };
}

function backedUpOfKind(scratch: ScratchStore, kind: string): FoundDefinition[] {
  return [...pagesOf(scratch, [kind])].flat();
}

/**
 * Yields the backup's definitions in pages. `prefix` is `[kind]` for those of one kind, or empty
 * for all.
 */
function* pagesOf(
  scratch: ScratchStore,
  prefix: readonly string[],
): Generator<readonly FoundDefinition[]> {
  let resumeAt: Uint8Array | undefined;
  do {
    const page = scratch.query({ kind: 'definitions', prefix, resumeAt });
    yield page.definitions;
    ({ resumeAt } = page);
  } while (resumeAt !== undefined);
}
