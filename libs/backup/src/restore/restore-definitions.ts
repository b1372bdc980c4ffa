/**
 * What a restore does with stored definitions, such as quotas.
 *
 * Invariants
 *   1. A restore of everything adds those that the cluster lacks, without their claims. The cluster
 *      keeps its own. All sinks are paused, before a key is removed. A partial restore changes none.
 *   2. They are added after the keys, so that a namespace which was above its quota comes back whole.
 *   3. The quotas of the cluster apply to the restore. If the keys do not fit, nothing is changed.
 */
import type { SettingOutcome } from '@kvstore/contract';
import {
  type FoundDefinition,
  type Quota,
  QUOTA_KIND,
  restoredSink,
  SINK_KIND,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { type KeyChoice, LiveKeys } from '../scratch/live-keys.ts';
import type { ScratchStore } from '../scratch/scratch-store.ts';
import type { RestoreTarget, Size } from './restore-target.ts';
import { outcomeOf } from './settings-plan.ts';

export interface Restored {
  readonly scratch: ScratchStore;
  readonly at: Revision;
  readonly range: KeyChoice;
  readonly nowMs: number;
}

const WRITES_AT_ONCE = 64;

/** Returns what will become of the quotas. Throws `BackupError` REFUSED if the keys do not fit those of the cluster. */
export async function planQuotas(
  restored: Restored,
  cluster: RestoreTarget,
): Promise<SettingOutcome> {
  const { namespace } = restored.range;
  const own = await cluster.quotas();
  for (const quota of own) {
    if (namespace === undefined || namespace === quota.namespace) {
      await expectRoom(restored, cluster, quota);
    }
  }
  const limited = new Set(own.map((quota) => quota.namespace));
  const old = [...pagesOf(restored.scratch, [QUOTA_KIND])].flat();
  const added = old.filter(({ id }) => !limited.has(id.namespace));
  return outcomeOf(added.length, own.length, namespace === undefined);
}

/** Returns a warning if the cluster did not take all of them. Safe to repeat. */
export async function copyDefinitions(
  scratch: ScratchStore,
  cluster: RestoreTarget,
): Promise<string | undefined> {
  const refusals: string[] = [];
  for (const page of pagesOf(scratch, [])) {
    for (let at = 0; at < page.length; at += WRITES_AT_ONCE) {
      const adding = page
        .slice(at, at + WRITES_AT_ONCE)
        .map((each) => cluster.addDefinition(asRestored(each)));
      refusals.push(...(await Promise.all(adding)).filter((why) => why !== undefined));
    }
  }
  if (refusals.length === 0) return undefined;
  return `${refusals.length} of the backup's quotas and other definitions were not restored. The cluster answered: ${refusals[0]}`;
}

export function pausedSinkWarnings(sinks: readonly { readonly name: string }[]): readonly string[] {
  if (sinks.length === 0) return [];
  const names = sinks.map(({ name }) => name).join(', ');
  return [
    `These sinks are paused: ${names}. To make a receiver follow the restored keys, run \`kvstore sink resume NAME --resync\`.`,
  ];
}

function asRestored(found: FoundDefinition): FoundDefinition {
  return found.id.kind === SINK_KIND ? { ...found, body: restoredSink(found.body) } : found;
}

async function expectRoom(
  { scratch, at, range, nowMs }: Restored,
  cluster: RestoreTarget,
  { namespace, limits, ...used }: Quota,
): Promise<void> {
  const within = { ...range, namespace };
  const needed = { keys: 0, bytes: 0 };
  for await (const { key, bytes, expiresAt = Infinity } of new LiveKeys(scratch, at, within)) {
    if (expiresAt <= nowMs) continue;
    needed.keys += 1;
    needed.bytes += key.length + bytes;
  }
  if (needed.keys === 0) return;
  const { prefix } = range;
  const removed: Size = prefix === undefined ? used : await cluster.sizeOf(namespace, prefix);
  for (const resource of ['keys', 'bytes'] as const) {
    const after = used[resource] - removed[resource] + needed[resource];
    const { [resource]: limit = Infinity } = limits;
    if (after <= limit) continue;
    throw new BackupError(
      'REFUSED',
      `the namespace ${namespace} would have ${after} ${resource}, and its quota allows ${limit}`,
      'Raise the quota with `kvstore quota set`, or delete it, and restore again.',
    );
  }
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
