/**
 * The quotas and indexes of the cluster stay during a restore, and refuse its writes like any others.
 * This finds out whether they would, before anything is changed.
 *
 * Each rule is checked against the state after the restore: the keys that it writes, and those that
 * stay because they are outside its range or belong to a lease. A refusal names no key, because a
 * user who may restore need not be allowed to read.
 */
import {
  decodeIndexSpec,
  decodeIndexState,
  type FoundDefinition,
  INDEX_KIND,
  type Quota,
  TermReader,
} from '@kvstore/state-machine';
import { type Revision, sharesPrefix, xxh32 } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { countLive } from '../scratch/count-live.ts';
import { type KeyChoice, type LiveKey, LiveKeys } from '../scratch/live-keys.ts';
import type { ScratchStore } from '../scratch/scratch-store.ts';
import { hasEnded } from './copy-keys.ts';
import type { PresentKey, RestoreTarget } from './restore-target.ts';

export interface PlannedRestore {
  readonly cluster: Pick<RestoreTarget, 'definitions' | 'quotas' | 'entries'>;
  readonly scratch: ScratchStore;
  readonly at: Revision;
  readonly range: KeyChoice;
  readonly nowMs: number;
}

/** One pass searches about so many terms for duplicates, which take some hundred MB. */
const TERMS_PER_PASS = 2_000_000;
const NOTHING = new Uint8Array(0);

/** Throws `BackupError` REFUSED. */
export async function expectWithinRules(plan: PlannedRestore): Promise<void> {
  const { cluster, range } = plan;
  const isRestored = (namespace: string): boolean => (range.namespace ?? namespace) === namespace;
  for (const quota of await cluster.quotas()) {
    if (isRestored(quota.namespace)) await expectRoom(plan, quota);
  }
  for (const index of await cluster.definitions(INDEX_KIND)) {
    const { namespace, name } = index.id;
    const conflict = isRestored(namespace) ? await conflictWith(plan, index) : undefined;
    if (conflict === undefined) continue;
    throw new BackupError(
      'REFUSED',
      `the index ${name} of the namespace ${namespace} would refuse a key of the backup: ${conflict}`,
      `Remove it with \`kvstore index remove ${name} -n ${namespace}\`, and restore again. Then add it again: its build names the key that does not fit.`,
    );
  }
}

async function expectRoom(plan: PlannedRestore, quota: Quota): Promise<void> {
  const { namespace, limits, uploadBytes } = quota;
  const needed = { keys: 0, bytes: uploadBytes };
  for await (const { key, bytes } of writtenKeys(plan, namespace, plan.range.prefix ?? NOTHING)) {
    needed.keys += 1;
    needed.bytes += key.length + bytes;
  }
  if (needed.keys === 0) return;
  const staying = await stayingUsage(plan, quota);
  for (const resource of ['keys', 'bytes'] as const) {
    const after = staying[resource] + needed[resource];
    const { [resource]: limit = Infinity } = limits;
    if (after <= limit) continue;
    throw new BackupError(
      'REFUSED',
      `the namespace ${namespace} would have ${after} ${resource}, and its quota allows ${limit}`,
      'Raise the quota with `kvstore quota set`, or delete it, and restore again.',
    );
  }
}

type Usage = Pick<Quota, 'keys' | 'bytes'>;

async function stayingUsage({ cluster, range }: PlannedRestore, quota: Quota): Promise<Usage> {
  const { namespace, isCounting } = quota;
  // Why: a new quota does not know its usage yet, and may begin to refuse during the restore.
  if (isCounting) return usageOf(cluster.entries(namespace, NOTHING), (key) => stays(key, range));
  const inRange = cluster.entries(namespace, range.prefix ?? NOTHING);
  const removed = await usageOf(inRange, (key) => !stays(key, range));
  return { keys: quota.keys - removed.keys, bytes: quota.bytes - removed.bytes };
}

async function usageOf(
  entries: AsyncIterable<PresentKey>,
  counts: (key: PresentKey) => boolean,
): Promise<Usage> {
  const usage = { keys: 0, bytes: 0 };
  for await (const entry of entries) {
    if (!counts(entry)) continue;
    usage.keys += 1;
    usage.bytes += entry.key.length + (entry.record.chunks?.bytes ?? entry.record.value.length);
  }
  return usage;
}

/** Returns why the index would refuse a key, if it would. */
async function conflictWith(
  plan: PlannedRestore,
  { id: { namespace }, body, state }: FoundDefinition,
): Promise<string | undefined> {
  const { cluster, scratch, at, range } = plan;
  const { prefix: indexed, fields, isUnique } = decodeIndexSpec(body);
  const { prefix: restored = NOTHING } = range;
  const overlaps = startsWith(indexed, restored) || startsWith(restored, indexed);
  if (!overlaps || decodeIndexState(state).phase === 'failed') return undefined;
  const prefix = indexed.length > restored.length ? indexed : restored;
  const reader = new TermReader(fields);
  let passes = 1;
  if (isUnique) {
    const count = fields.some(({ isArray }) => isArray)
      ? await countTerms(reader, writtenKeys(plan, namespace, prefix))
      : countLive(scratch, at, { namespace, prefix });
    passes = Math.ceil(count / TERMS_PER_PASS);
  }
  for (let pass = 0; pass < passes; pass++) {
    const terms = new Set<string>();
    for await (const key of writtenKeys(plan, namespace, prefix)) {
      const own = reader.termsOf(asStored(key));
      if (typeof own === 'string') return own;
      if (!isUnique) continue;
      for (const term of own) {
        if (xxh32(term, 0) % passes !== pass) continue;
        if (terms.has(latin1(term))) return 'two keys have the same value';
        terms.add(latin1(term));
      }
    }
    if (terms.size === 0) continue;
    for await (const present of cluster.entries(namespace, indexed)) {
      const held = stays(present, range) ? reader.termsOf(present.record) : [];
      if (typeof held !== 'string' && held.some((term) => terms.has(latin1(term)))) {
        return 'its value belongs to a key that stays, outside the restored range or with a lease';
      }
    }
  }
  return undefined;
}

/** A value that cannot be indexed counts as one, so that there is a pass which finds it. */
async function countTerms(reader: TermReader, keys: AsyncIterable<LiveKey>): Promise<number> {
  let count = 0;
  for await (const key of keys) {
    const terms = reader.termsOf(asStored(key));
    count += typeof terms === 'string' ? 1 : terms.length;
  }
  return count;
}

/** Leaves out the keys that have expired, and those whose name a live lease holds. */
async function* writtenKeys(
  { cluster, scratch, at, nowMs }: PlannedRestore,
  namespace: string,
  prefix: Uint8Array,
): AsyncGenerator<LiveKey> {
  const held = new Set<string>();
  for await (const { key, record } of cluster.entries(namespace, prefix)) {
    if (record.lease !== undefined) held.add(latin1(key));
  }
  for await (const live of new LiveKeys(scratch, at, { namespace, prefix })) {
    if (!hasEnded(live, nowMs) && !held.has(latin1(live.key))) yield live;
  }
}

function stays({ key, record }: PresentKey, { prefix = NOTHING }: KeyChoice): boolean {
  return record.lease !== undefined || !startsWith(key, prefix);
}

function asStored({ value, bytes, tags, contentEncoding }: LiveKey) {
  if (value instanceof Uint8Array) return { value, tags, contentEncoding };
  return { value: NOTHING, tags, contentEncoding, chunks: { upload: 0, count: 0, bytes } };
}

function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  return bytes.length >= prefix.length && sharesPrefix(bytes, prefix, prefix.length);
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1');
}
