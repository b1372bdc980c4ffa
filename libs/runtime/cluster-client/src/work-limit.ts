/**
 * Keeps the work limit (the cap on the work that one log entry may cause) at a value that is safe
 * for the member with the least memory. A limit that an operator has set is left alone. The members
 * are asked for their memory when the feature level rises, a storage starts, or the members change.
 *
 * Invariants
 *   1. The limit rises only if the storages of all members have answered.
 *   2. A check is repeated until it confirms the limit. From then on, no requests are sent and no
 *      timer runs until the next of the events above.
 */
import {
  type WorkLimit,
  LEVEL_FLOOR,
  WORK_LIMIT_MIN,
  workLimitFor,
  type WriteRequest,
} from '@kvstore/state-machine';
import { Backoff, type Timer, type Timers } from '@kvstore/std';
import type { KvCluster, NodeStatus } from './kv-cluster.ts';

const REQUEST_TIMEOUT_MS = 2_000;
const RETRY = { pauseMsMin: 200, pauseMsMax: 30_000 };
/** Every request waits while an atomic change is applied, and this much work takes seconds. */
const AUTOMATIC_BYTES_MAX = 256 * 1024 ** 2;

/** The work limit and the memory that it is based on, as the storages report them. */
export interface WorkLimitView {
  /**
   * The limit reported by the most up-to-date storage. Undefined while that storage is below the
   * feature level that introduced the limit.
   */
  readonly limit: WorkLimit | undefined;
  readonly smallestMember: string;
  readonly memoryBytes: number;
  /** The work limit that is safe with `memoryBytes`, the memory of the smallest member. */
  readonly safeBytes: number;
  /** The members whose memory is not known. */
  readonly silentMembers: readonly string[];
}

/** Undefined if no storage has reported its memory. */
export function workLimitView(nodes: readonly NodeStatus[]): WorkLimitView | undefined {
  const reports = nodes.flatMap(({ node, storage }) =>
    storage?.memory === undefined ? [] : { node, storage, memoryBytes: storage.memory.limitBytes },
  );
  const [smallest] = reports.toSorted((a, b) => a.memoryBytes - b.memoryBytes);
  const [newest] = reports.toSorted((a, b) => b.storage.appliedIndex - a.storage.appliedIndex);
  if (smallest === undefined) return undefined;
  return {
    limit: newest?.storage.workLimit,
    smallestMember: smallest.node,
    memoryBytes: smallest.memoryBytes,
    safeBytes: workLimitFor(smallest.memoryBytes),
    silentMembers: nodes
      .filter(({ storage }) => storage?.memory === undefined)
      .map(({ node }) => node),
  };
}

/** A member that has not answered may have the least memory, so the limit then does not rise. */
export function automaticLimitBytes({ safeBytes, silentMembers, limit }: WorkLimitView): number {
  const bytes = Math.min(safeBytes, AUTOMATIC_BYTES_MAX);
  return silentMembers.length === 0 ? bytes : Math.min(bytes, limit?.bytes ?? WORK_LIMIT_MIN);
}

/** With `ifAutomatic`, the command has no effect if an operator has set a limit. */
export function automaticLimitCommand(view: WorkLimitView): WriteRequest {
  return {
    kind: 'set-work-limit',
    namespace: 'default',
    principal: 'work-limit',
    idempotencyKey: undefined,
    limit: { bytes: automaticLimitBytes(view), isAutomatic: true },
    ifAutomatic: true,
  };
}

export interface WorkLimitTrackerOptions {
  readonly client: Pick<KvCluster, 'write' | 'featureLevel'>;
  readonly fetchStatuses: (timeoutMs: number) => Promise<readonly NodeStatus[]>;
  readonly timers: Timers;
  readonly onFatal: (error: unknown) => void;
}

export class WorkLimitTracker {
  readonly #options: WorkLimitTrackerOptions;
  readonly #backoff = new Backoff(RETRY);
  #timer: Timer | undefined;
  #isChecking = false;
  /** Something has changed since the present check began. */
  #isStale = false;
  #stopped = false;

  constructor(options: WorkLimitTrackerOptions) {
    this.#options = options;
  }

  /** Call when the member with the least memory may have changed. */
  recheck(): void {
    this.#backoff.reset();
    if (this.#isChecking) this.#isStale = true;
    else this.#check();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #check(): void {
    const { client, timers, onFatal } = this.#options;
    if (this.#stopped || client.featureLevel < LEVEL_FLOOR) return;
    this.#timer?.cancel();
    this.#isChecking = true;
    this.#isStale = false;
    this.#adjust().then((isSettled) => {
      this.#isChecking = false;
      const isDone = isSettled && !this.#isStale;
      if (this.#stopped || isDone) return;
      this.#timer = timers.after(this.#backoff.nextMs(), () => this.#check());
    }, onFatal);
  }

  /**
   * Sets the automatic limit if needed. Resolves to true if no further check is needed: an
   * operator has set the limit, or all members have answered and the limit was already correct.
   * After a change it resolves to false, because another gateway may have changed the limit
   * concurrently.
   */
  async #adjust(): Promise<boolean> {
    const view = workLimitView(await this.#options.fetchStatuses(REQUEST_TIMEOUT_MS));
    if (view?.limit === undefined) return false;
    if (!view.limit.isAutomatic) return true;
    const isChangeDue = automaticLimitBytes(view) !== view.limit.bytes;
    if (isChangeDue)
      await this.#options.client.write(automaticLimitCommand(view), REQUEST_TIMEOUT_MS);
    return !isChangeDue && view.silentMembers.length === 0;
  }
}
