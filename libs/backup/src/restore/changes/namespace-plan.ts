/**
 * Divides the differences of one namespace into steps, so that the store is valid after each.
 *
 * A unit is a key, or all keys of one job. There are three kinds:
 *   - Single keys change one by one. They are compared again just before they are written.
 *   - Exchanges are units that pass unique values to each other (`exchange-order.ts`).
 *   - Jobs. Workers move a job between keys, so its keys are read at one revision. Its step is
 *     conditional on all of them, and on its key in `ids/` even if that is absent.
 *
 * Memory does not grow with the number of single keys or jobs: jobs are taken in batches, by the hash
 * of their ids. Only the names of exchanging units are all held.
 */
import { Queues } from '@kvstore/client/states';
import { type PreviewedStep, tagBytesOf, type UniqueValues } from '@kvstore/state-machine';
import { xxh32 } from '@kvstore/std';
import { BackupError } from '../../backup-error.ts';
import { asStored } from '../../scratch/live-keys.ts';
import { type Group, orderExchanges } from './exchange-order.ts';
import {
  type ComparedKey,
  keyOf,
  nameOf,
  type RangeComparison,
  smallValuesOf,
} from './range-comparison.ts';
import {
  type Change,
  changeOf,
  fitsOneTransaction,
  inlineRoomOf,
  isShrinking,
  type Step,
  valueBytesOf,
} from './step.ts';

export const NO_COUNTS = {
  /** Keys of the backup that the cluster already has. */
  equalKeys: 0,
  writtenKeys: 0,
  /** The written keys that the cluster has with other content. */
  replacedKeys: 0,
  deletedKeys: 0,
  /** Keys of the cluster that belong to live leases, and those of them that the backup has too. */
  keptKeys: 0,
  blockedKeys: 0,
  /** Keys of the backup that have expired, or had a lease. */
  expiredKeys: 0,
  leasedKeys: 0,
  /** The size of the changed keys, with the values and tags that they get. */
  bytes: 0,
};
export type Counts = typeof NO_COUNTS;

/** Groups whose keys all have this prefix. Different groups do not depend on each other. */
export interface Batch {
  readonly prefix: Uint8Array;
  readonly groups: readonly Group[];
}

const JOBS_PER_BATCH = 50_000;
/** The search for exchanges holds the unique values of about this many keys at a time. */
const GIVERS_PER_PASS = 500_000;
const TAKERS_MAX = 1_000_000;
/** Cycles share a transaction up to this many keys, which leaves room for the work of their indexes. */
const PACKED_KEYS_MAX = 64;
const UNIQUE_REMEDY =
  'Remove the unique index with `kvstore index remove`, restore again, and then add it again.';

export class NamespacePlan {
  readonly namespace: string;
  readonly counts = { ...NO_COUNTS };
  readonly #comparison: RangeComparison;
  readonly #queues = new Queues();
  #exchanges: readonly Group[] = [];
  #exchanging: ReadonlySet<string> = new Set();

  constructor(comparison: RangeComparison, namespace: string) {
    this.#comparison = comparison;
    this.namespace = namespace;
  }

  get changedKeys(): number {
    return this.counts.writtenKeys + this.counts.deletedKeys;
  }

  /** Counts the differences, and finds the queues. Throws `BackupError` if the range splits a queue. */
  async survey(onCounted: (compared: ComparedKey) => void): Promise<void> {
    const { namespace, counts } = this;
    const { prefix } = this.#comparison;
    for await (const compared of this.#comparison.scan(namespace, prefix)) {
      this.#queues.notice(nameOf(compared.key), smallValuesOf(compared));
      if (this.#isSpared(compared)) continue;
      count(counts, compared);
      onCounted(compared);
    }
    const split = [...this.#queues.folders].find(({ length }) => length < prefix.length);
    if (split === undefined || this.changedKeys === 0) return;
    const folder = JSON.stringify(Buffer.from(keyOf(split)).toString());
    throw new BackupError(
      'REFUSED',
      `the prefix has only a part of the keys of the queue ${folder}, so jobs would be lost or doubled`,
      `Restore the prefix ${folder}.`,
    );
  }

  /** Throws `BackupError` if an exchange does not fit one transaction. Call it after `survey`. */
  async findExchanges(uniqueValues: UniqueValues): Promise<void> {
    const givers = new Map<string, string[]>();
    const passes = Math.ceil(
      (this.counts.replacedKeys + this.counts.deletedKeys) / GIVERS_PER_PASS,
    );
    for (let pass = 0; pass < passes; pass++) {
      // While an index is being built, several keys may have one value.
      const unitsByValue = new Map<string, string[]>();
      for await (const { unit, given } of this.#movedValues(uniqueValues)) {
        for (const value of given)
          if (isInPass(value, pass, passes)) add(unitsByValue, value, unit);
      }
      if (unitsByValue.size === 0) continue;
      for await (const { unit, taken } of this.#movedValues(uniqueValues)) {
        for (const giver of taken.flatMap((value) => unitsByValue.get(value) ?? []))
          if (giver !== unit) add(givers, unit, giver);
        if (givers.size > TAKERS_MAX) throw this.#tooManyExchanges(`more than ${TAKERS_MAX}`);
      }
    }
    this.#exchanges = orderExchanges(givers);
    this.#exchanging = new Set(this.#exchanges.flat(2));
    for await (const { steps } of this.stepsOf(this.exchanges)) {
      const tooLarge = steps.find((step) => !fitsOneTransaction(step));
      if (tooLarge !== undefined) throw this.#tooManyExchanges(String(tooLarge.length));
    }
  }

  /** Yields the single keys that differ now. */
  async *singleKeys(): AsyncGenerator<ComparedKey, void> {
    const hasTransactions = this.#exchanges.length > 0 || this.#queues.folders.size > 0;
    for await (const compared of this.#comparison.scan(this.namespace, this.#comparison.prefix)) {
      if (compared.action === 'keep' || this.#isSpared(compared)) continue;
      if (!hasTransactions || this.#isSingle(nameOf(compared.key))) yield compared;
    }
  }

  /** Compares a single key again. Returns undefined if it needs no change any more. */
  async compareAgain(key: Uint8Array): Promise<ComparedKey | undefined> {
    const compared = await this.#comparison.ofKey(this.namespace, key);
    return compared.action === 'keep' || this.#isSpared(compared) ? undefined : compared;
  }

  get exchanges(): Batch {
    return { prefix: this.#comparison.prefix, groups: this.#exchanges };
  }

  /** Yields the jobs that differ now, except those that are part of an exchange. */
  async *jobs(): AsyncGenerator<Batch, void> {
    for (const folder of this.#queues.folders) {
      const prefix = keyOf(folder);
      // The first pass finds out how many are needed.
      for (let pass = 0, passes = 1; pass < passes; pass++) {
        const { idKeys, differingKeys } = await this.#differingJobs(folder, pass, passes);
        if (idKeys.size <= JOBS_PER_BATCH || passes > 1)
          yield { prefix, groups: Array.from(idKeys, (idKey) => [[idKey]]) };
        else [pass, passes] = [-1, Math.ceil(differingKeys / JOBS_PER_BATCH)];
      }
    }
  }

  /** Reads the keys of the batch at one revision. The steps of a group must run in their order. */
  async *stepsOf(batch: Batch): AsyncGenerator<{ group: Group; steps: readonly Step[] }, void> {
    if (batch.groups.length === 0) return;
    const changesOfUnit = await this.#readUnits(batch);
    for (const group of batch.groups) {
      const steps: Step[] = [];
      for (const cycle of group) {
        const changes = cycle.flatMap((unit) => changesOfUnit.get(unit) ?? []);
        if (changes.length === 0) continue;
        const packed = [...(steps.at(-1) ?? []), ...changes];
        if (packed.length > PACKED_KEYS_MAX || !fitsOneTransaction(packed)) steps.push(changes);
        else steps.splice(-1, 1, packed);
      }
      yield { group, steps };
    }
  }

  /** Yields every step for the checks of quotas. `writeChanges` runs the early ones first. */
  async *preview(): AsyncGenerator<PreviewedStep, void> {
    for await (const compared of this.singleKeys()) {
      const change = changeOf(compared);
      yield { isEarly: isShrinking(change), changes: [change] };
    }
    for await (const { steps } of this.stepsOf(this.exchanges)) yield* steps.flatMap(asLateSteps);
    for await (const batch of this.jobs()) {
      for await (const { steps } of this.stepsOf(batch)) {
        for (const changes of steps)
          yield* isRemoval(changes) ? [{ isEarly: true, changes }] : asLateSteps(changes);
      }
    }
  }

  /** A key that the backup lacks stays if a client has created it during the restore. */
  #isSpared(compared: ComparedKey): boolean {
    return compared.action === 'delete' && this.#comparison.isNew(compared);
  }

  #isSingle(name: string): boolean {
    return !this.#exchanging.has(name) && this.#queues.jobOf(name) === undefined;
  }

  #unitOf(key: Uint8Array): string {
    const name = nameOf(key);
    return this.#queues.jobOf(name)?.idKey ?? name;
  }

  /** Yields the unique values that each change gives up and takes. */
  async *#movedValues(uniqueValues: UniqueValues) {
    const { prefix } = this.#comparison;
    for await (const compared of this.#comparison.scan(this.namespace, prefix)) {
      const { key, action, present, restored } = compared;
      if (action === 'keep') continue;
      const before = new Set(present && uniqueValues({ key, record: present }));
      const after = new Set(restored && uniqueValues({ key, record: asStored(restored) }));
      const given = [...before].filter((value) => !after.has(value));
      const taken = [...after].filter((value) => !before.has(value));
      yield { unit: this.#unitOf(key), given, taken };
    }
  }

  /** With a single pass, it stops collecting once there are too many jobs for a batch. */
  async #differingJobs(folder: string, pass: number, passes: number) {
    const idKeys = new Set<string>();
    let differingKeys = 0;
    for await (const { key, action } of this.#comparison.scan(this.namespace, keyOf(folder))) {
      const job = action === 'keep' ? undefined : this.#queues.jobOf(nameOf(key));
      if (job?.folder !== folder || this.#exchanging.has(job.idKey)) continue;
      differingKeys += 1;
      const hasRoom = passes > 1 || idKeys.size <= JOBS_PER_BATCH;
      if (hasRoom && isInPass(job.idKey, pass, passes)) idKeys.add(job.idKey);
    }
    return { idKeys, differingKeys };
  }

  /** Returns the changes of the units that need any, with their unchanged keys as conditions. */
  async #readUnits({ prefix, groups }: Batch): Promise<ReadonlyMap<string, readonly Change[]>> {
    const wanted = new Set(groups.flat(2));
    const found = new Map<string, Change[]>();
    /** The units that the backup has, or that are older than the restore. */
    const covered = new Set<string>();
    const keys = this.#comparison.scan(this.namespace, prefix, { isSnapshot: true });
    for await (const compared of keys) {
      const unit = this.#unitOf(compared.key);
      if (!wanted.has(unit)) continue;
      // The copy of the key lets its page be freed.
      add(found, unit, changeOf({ ...compared, key: Buffer.from(compared.key) }));
      const isIgnored = compared.reason === 'expired' || this.#isSpared(compared);
      if (!isIgnored) covered.add(unit);
    }
    for (const [unit, changes] of found) {
      if (!covered.has(unit) || changes.every(({ action }) => action === 'keep'))
        found.delete(unit);
      else if (!changes.some(({ key }) => nameOf(key) === unit)) changes.push(absence(unit));
    }
    return found;
  }

  #tooManyExchanges(keys: string): BackupError {
    return new BackupError(
      'REFUSED',
      `${keys} keys of the namespace ${this.namespace} would exchange their values of a unique index, which is too much to change at once`,
      UNIQUE_REMEDY,
    );
  }
}

export function isRemoval(step: Step): boolean {
  return step.every(({ action }) => action !== 'put');
}

/** An upload counts towards a quota before its transaction frees anything. */
function asLateSteps(changes: Step): readonly PreviewedStep[] {
  if (valueBytesOf(changes) <= inlineRoomOf(changes)) return [{ isEarly: false, changes }];
  return changes.map((change) => ({ isEarly: false, changes: [change] }));
}

function count(counts: Counts, compared: ComparedKey): void {
  const { key, action, reason, earlier, restored, present } = compared;
  if (reason === 'leased') {
    if (earlier?.lease !== undefined) counts.leasedKeys += 1;
    if (present?.lease === undefined) return;
    counts.keptKeys += 1;
    if (earlier !== undefined && earlier.lease === undefined) counts.blockedKeys += 1;
  } else if (action === 'keep') {
    counts[reason === 'expired' ? 'expiredKeys' : 'equalKeys'] += 1;
  } else {
    counts[action === 'put' ? 'writtenKeys' : 'deletedKeys'] += 1;
    if (action === 'put' && present !== undefined) counts.replacedKeys += 1;
    const contentBytes = restored === undefined ? 0 : restored.bytes + tagBytesOf(restored.tags);
    counts.bytes += key.length + contentBytes;
  }
}

function absence(name: string): Change {
  return { key: keyOf(name), action: 'keep', revision: 0, before: undefined, after: undefined };
}

function isInPass(name: string, pass: number, passes: number): boolean {
  return passes === 1 || xxh32(keyOf(name), 0) % passes === pass;
}

function add<Item>(lists: Map<string, Item[]>, name: string, item: Item): void {
  const list = lists.get(name);
  if (list === undefined) lists.set(name, [item]);
  else list.push(item);
}
