/**
 * Writes the differences of a namespace to the cluster. Every step is conditional on the keys that
 * it has read, so an interrupted restore needs no position to resume from: it compares again.
 *
 * Invariants
 *   1. Under a quota, the steps that only free room run first. So the usage never exceeds the peak
 *      that was checked (`NamespacePlan.preview`).
 *   2. Jobs come last, so that their workers find the restored data.
 *   3. A step that a client keeps changing, or that the cluster refuses, stops no other step.
 */
import { type KeyWrite, KeyRefusedError, type RestoreTarget } from '../restore-target.ts';
import type { Group } from './exchange-order.ts';
import { inOrder } from './in-order.ts';
import { type Batch, isRemoval, type NamespacePlan } from './namespace-plan.ts';
import type { ComparedKey, RangeComparison } from './range-comparison.ts';
import { changeOf, inlineRoomOf, isShrinking, type Step, valueBytesOf } from './step.ts';

export interface WriteOptions {
  readonly cluster: Pick<RestoreTarget, 'commit'>;
  readonly comparison: RangeComparison;
  /** Whether keys get the create revision that they have in the backup. */
  readonly keepsCreation: boolean;
  /** Whether existing keys may be changed. Otherwise they stay, and count as failures. */
  readonly replaces: boolean;
  /** Whether a quota limits the namespace. */
  readonly isLimited: boolean;
  readonly onWritten: (writes: readonly Pick<KeyWrite, 'action'>[]) => void;
  readonly onFailed: (failure: StepFailure) => void;
  /** Called between steps, and awaited. */
  readonly onProgress: () => Promise<void> | undefined;
}

export interface StepFailure {
  /** The keys that were not changed. */
  readonly keys: readonly Uint8Array[];
  /** Undefined if clients have changed the keys. */
  readonly refusal: KeyRefusedError | undefined;
}

type Outcome = 'written' | 'changed' | KeyRefusedError;

const TRIES_MAX = 10;

export async function writeChanges(plan: NamespacePlan, options: WriteOptions): Promise<void> {
  if (options.isLimited) {
    // Failures are ignored here, because the second round finds those keys again.
    const early = new StepWriter(plan, { ...options, onFailed: () => undefined });
    await early.writeSingleKeys((compared) => isShrinking(changeOf(compared)));
    for await (const batch of plan.jobs()) await early.writeBatch(batch, isRemoval);
  }
  const writer = new StepWriter(plan, options);
  await writer.writeSingleKeys();
  await writer.writeBatch(plan.exchanges);
  for await (const batch of plan.jobs()) await writer.writeBatch(batch);
}

class StepWriter {
  readonly #plan: NamespacePlan;
  readonly #options: WriteOptions;

  constructor(plan: NamespacePlan, options: WriteOptions) {
    this.#plan = plan;
    this.#options = options;
  }

  async writeSingleKeys(isWanted = (_compared: ComparedKey) => true): Promise<void> {
    const failures = inOrder(
      this.#plan.singleKeys(),
      ({ restored }) => restored?.bytes ?? 0,
      async (compared) => (isWanted(compared) ? this.#writeKey(compared) : undefined),
    );
    for await (const failure of failures) {
      if (failure !== undefined) this.#options.onFailed(failure);
      await this.#options.onProgress();
    }
  }

  /** Only the groups that have failed are read again: the others may already be in use. */
  async writeBatch(batch: Batch, isWanted = (_step: Step) => true): Promise<void> {
    let { groups } = batch;
    for (let tries = 1; groups.length > 0; tries++) {
      const failedGroups: Group[] = [];
      const results = inOrder(
        this.#plan.stepsOf({ ...batch, groups }),
        ({ steps }) => steps.reduce((bytes, step) => Math.max(bytes, valueBytesOf(step)), 0),
        async ({ group, steps }) => ({
          group,
          failure: await this.#writeSteps(steps.filter(isWanted)),
        }),
      );
      for await (const { group, failure } of results) {
        if (failure === undefined) await this.#options.onProgress();
        else if (this.#mayRetry(failure, tries)) failedGroups.push(group);
        else this.#options.onFailed(failure);
      }
      groups = failedGroups;
    }
  }

  async #writeKey(first: ComparedKey): Promise<StepFailure | undefined> {
    let compared: ComparedKey | undefined = first;
    for (let tries = 1; compared !== undefined; tries++) {
      const { key, action, restored, present } = compared;
      const revision = present?.modRevision ?? 0;
      const outcome = await this.#commit([{ key, action, restored, revision }], 0);
      if (outcome === 'written') return undefined;
      const failure = { keys: [key], refusal: outcome === 'changed' ? undefined : outcome };
      if (!this.#mayRetry(failure, tries)) return failure;
      compared = await this.#plan.compareAgain(first.key);
    }
    // An attempt that timed out was applied, or a client has made the same change.
    this.#options.onWritten([first]);
    return undefined;
  }

  /** Stops at the first failure, because later steps need the values that earlier ones give up. */
  async #writeSteps(steps: readonly Step[]): Promise<StepFailure | undefined> {
    const { comparison } = this.#options;
    for (const [position, step] of steps.entries()) {
      const writes = step.map(({ key, action, revision, expiresAt }) => {
        const isPut = action === 'put';
        const earlier = isPut ? comparison.earlierKey(this.#plan.namespace, key) : undefined;
        return { key, action, revision, restored: earlier && { ...earlier, expiresAt } };
      });
      const outcome = await this.#commit(writes, inlineRoomOf(step));
      if (outcome === 'written') continue;
      const left = steps.slice(position).flat();
      const keys = left.filter(({ action }) => action !== 'keep').map(({ key }) => key);
      return { keys, refusal: outcome === 'changed' ? undefined : outcome };
    }
    return undefined;
  }

  async #commit(writes: readonly KeyWrite[], inlineBytes: number): Promise<Outcome> {
    const { cluster, keepsCreation, replaces, onWritten } = this.#options;
    if (!replaces && writes.some(({ action, revision }) => action !== 'keep' && revision !== 0))
      return 'changed';
    try {
      const { namespace } = this.#plan;
      if (!(await cluster.commit({ namespace, writes, inlineBytes, keepsCreation })))
        return 'changed';
    } catch (error) {
      if (error instanceof KeyRefusedError) return error;
      throw error;
    }
    onWritten(writes);
    return 'written';
  }

  /** Without `replaces`, a second look only shows whether an attempt that timed out was applied. */
  #mayRetry({ refusal }: StepFailure, tries: number): boolean {
    return refusal === undefined && tries < (this.#options.replaces ? TRIES_MAX : 2);
  }
}
