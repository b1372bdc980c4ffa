/**
 * What a restore does with stored definitions, such as quotas, indexes and schemas.
 *
 * Invariants
 *   1. A restore of everything adds those that the cluster lacks, without their claims. The cluster
 *      keeps its own. All sinks are paused, before a key is removed. A partial restore changes none.
 *   2. They are added after the keys, so that a namespace which was above its quota comes back whole.
 *   3. A warning names those that the cluster refuses, or has with other content.
 */
import { isDeepStrictEqual } from 'node:util';
import type { RestoredSettings, SettingOutcome } from '@kvstore/contract';
import {
  type DefinitionId,
  type FoundDefinition,
  INDEX_KIND,
  isHoldName,
  QUOTA_KIND,
  restoredSink,
  SCHEMA_KIND,
  SINK_KIND,
} from '@kvstore/state-machine';
import { decodeUtf8, equalBytes, parseJsonText } from '@kvstore/std';
import type { ScratchStore } from '../scratch/scratch-store.ts';
import type { RestoreTarget } from './restore-target.ts';
import { outcomeOf } from './settings-plan.ts';

/** The kinds that a restore reports, by their names in `RestoredSettings`. */
const KINDS = { quotas: QUOTA_KIND, indexes: INDEX_KIND, schemas: SCHEMA_KIND } as const;
const SETTINGS = Object.keys(KINDS) as readonly (keyof typeof KINDS)[];

export type DefinitionOutcomes = Pick<RestoredSettings, keyof typeof KINDS>;

const WRITES_AT_ONCE = 64;
const NAMED_MAX = 20;

/** What will become of them, if the cluster takes all that it lacks. */
export async function planDefinitions(
  scratch: ScratchStore,
  cluster: Pick<RestoreTarget, 'definitions'>,
  isWhole: boolean,
): Promise<DefinitionOutcomes> {
  const outcomes: Record<string, SettingOutcome> = {};
  for (const setting of SETTINGS) {
    const own = byId(await cluster.definitions(KINDS[setting]));
    const old = [...pagesOf(scratch, [KINDS[setting]])].flat();
    const added = old.filter(({ id }) => !own.has(describe(id)));
    outcomes[setting] = outcomeOf(added.length, own.size, isWhole);
  }
  return outcomes;
}

/** Returns warnings, and the outcomes that are not as planned. Safe to repeat. */
export async function copyDefinitions(
  scratch: ScratchStore,
  cluster: RestoreTarget,
): Promise<{ readonly warnings: readonly string[]; readonly outcomes: DefinitionOutcomes }> {
  const refused = await addAll(scratch, cluster);
  const warnings = [...new Set(refused.map(({ why }) => why))].map((why) => {
    const names = listOf(refused.filter((each) => each.why === why));
    const cause = why.replace(/^Nothing was changed: /, '').replace(/[.]$/, '');
    return `Not restored: ${names}. The cluster refused: ${cause}. Once that is fixed, add what is missing by hand.`;
  });
  const outcomes: Record<string, SettingOutcome> = {};
  const differing: FoundDefinition[] = [];
  for (const setting of SETTINGS) {
    const kind = KINDS[setting];
    const present = byId(await cluster.definitions(kind));
    let same = 0;
    for (const old of [...pagesOf(scratch, [kind])].flat()) {
      const own = present.get(describe(old.id));
      if (own === undefined) continue;
      if (isEquivalent(old, own)) same += 1;
      else differing.push(old);
    }
    if (same === 0 && refused.some(({ id }) => id.kind === kind)) {
      outcomes[setting] = present.size > 0 ? 'kept' : 'skipped';
    }
  }
  if (differing.length > 0) {
    warnings.push(
      `Not restored, because the cluster keeps its own, which differs from the backup's: ${listOf(differing)}. To get the backup's, remove the cluster's and restore again with \`replace\`, or change it by hand.`,
    );
  }
  return { warnings, outcomes };
}

/** Returns those that the cluster refuses. */
async function addAll(scratch: ScratchStore, cluster: RestoreTarget) {
  const refused: { readonly id: DefinitionId; readonly why: string }[] = [];
  for (const page of pagesOf(scratch, [])) {
    for (let at = 0; at < page.length; at += WRITES_AT_ONCE) {
      const adding = page.slice(at, at + WRITES_AT_ONCE).map(async (each) => {
        const why = await cluster.addDefinition(asRestored(each));
        return why === undefined ? [] : [{ id: each.id, why }];
      });
      refused.push(...(await Promise.all(adding)).flat());
    }
  }
  return refused;
}

/** The body of a schema is a JSON list of its versions. Only the first one is enforced. */
function isEquivalent(old: FoundDefinition, own: FoundDefinition): boolean {
  if (old.id.kind !== SCHEMA_KIND) return equalBytes(old.body, own.body);
  const enforced = ({ body }: FoundDefinition): unknown =>
    (parseJsonText(decodeUtf8(body)) as readonly { readonly schema: unknown }[])[0]?.schema;
  return isDeepStrictEqual(enforced(old), enforced(own));
}

function byId(all: readonly FoundDefinition[]): ReadonlyMap<string, FoundDefinition> {
  return new Map(all.map((each) => [describe(each.id), each]));
}

/** No two ids have the same description. */
function describe({ kind, namespace, name }: DefinitionId): string {
  const where = namespace === '' ? '' : ` of the namespace ${namespace}`;
  if (kind === QUOTA_KIND) return `the quota${where}`;
  if (kind === SCHEMA_KIND) return `the schema for ${JSON.stringify(name)}${where}`;
  return `the ${kind === SINK_KIND ? 'sink' : kind} ${name}${where}`;
}

function listOf(all: readonly { readonly id: DefinitionId }[]): string {
  const named = all.slice(0, NAMED_MAX).map(({ id }) => describe(id));
  const more = all.length > NAMED_MAX ? `, and ${all.length - NAMED_MAX} more` : '';
  return `${named.join(', ')}${more}`;
}

export function pausedSinkWarnings(sinks: readonly { readonly name: string }[]): readonly string[] {
  // The hold of a standby has no receiver.
  const names = sinks.map(({ name }) => name).filter((name) => !isHoldName(name));
  if (names.length === 0) return [];
  return [
    `These sinks are paused: ${names.join(', ')}. To make a receiver follow the restored keys, run \`kvstore sink resume NAME --resync\`.`,
  ];
}

function asRestored(found: FoundDefinition): FoundDefinition {
  return found.id.kind === SINK_KIND ? { ...found, body: restoredSink(found.body) } : found;
}

function* pagesOf(
  scratch: ScratchStore,
  prefix: readonly string[],
): Generator<readonly FoundDefinition[]> {
  let resumeAt: Uint8Array | undefined;
  do {
    const page = scratch.ask({ kind: 'definitions', prefix, resumeAt });
    yield page.definitions;
    ({ resumeAt } = page);
  } while (resumeAt !== undefined);
}
