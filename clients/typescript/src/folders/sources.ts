/** Plans whose wanted state is in the store: the folder's own past, or another folder. */
import type { KvClient } from '../kv-client.ts';
import { invalid } from '../model/checks.ts';
import { loadContent } from './content.ts';
import { openListing, type PlannedKeys, type ReadPoint } from './listing.ts';
import { type FolderPlan, planFolder, type PlanOptions, type WantedKey } from './plan.ts';

export interface SourcedPlan extends FolderPlan {
  /** The revision at which the wanted state was read, and the number of its keys. */
  readonly sourceRevision: number;
  readonly sourceCount: number;
}

/** Puts the folder back as it was. Throws `KvError`. */
export async function planRevert(
  kv: KvClient,
  keys: PlannedKeys,
  at: ReadPoint,
): Promise<SourcedPlan> {
  const plan = await planFrom(kv, { keys, at }, keys, { prunes: true });
  if (plan.sourceCount > 0) return plan;
  const named = `${keys.end === undefined ? 'begins with' : 'is named'} ${JSON.stringify(keys.prefix)}`;
  if (plan.count === 0) {
    throw invalid(
      `no key ${named}, now or at revision ${plan.sourceRevision}: check the prefix and the namespace`,
    );
  }
  if (plan.changes.length === 0) return plan;
  const message = `no key ${named} at revision ${plan.sourceRevision}, so this deletes all that is there now`;
  return { ...plan, risks: [{ kind: 'empty', message }, ...plan.risks] };
}

/** Makes the folder `prefix` a copy of the folder `from`. Throws `KvError`. */
export async function planCopy(
  kv: KvClient,
  from: string,
  prefix: string,
  options: PlanOptions,
): Promise<SourcedPlan> {
  const plan = await planFrom(kv, { keys: { prefix: from }, at: {} }, { prefix }, options);
  if (plan.sourceCount > 0) return plan;
  throw invalid(`no key begins with ${JSON.stringify(from)}: check the prefix and the namespace`);
}

async function planFrom(
  kv: KvClient,
  source: { readonly keys: PlannedKeys; readonly at: ReadPoint },
  keys: PlannedKeys,
  options: PlanOptions,
): Promise<SourcedPlan> {
  const { revision, entries } = await openListing(kv, source.keys, source.at);
  let sourceCount = 0;
  async function* wanted(): AsyncGenerator<WantedKey, void> {
    for await (const entry of entries) {
      sourceCount += 1;
      const key = keys.prefix + entry.key.slice(source.keys.prefix.length);
      yield { key, content: await loadContent(entry) };
    }
  }
  const plan = await planFolder(kv, keys, wanted(), options);
  return { ...plan, sourceRevision: revision, sourceCount };
}
