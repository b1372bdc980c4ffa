/**
 * What a gateway knows about a store that refuses writes for lack of disk space (ADR 48), or because
 * it cannot write its files. A refusal carries only a code, so the gateway then asks the members for
 * their status. That gives it the message for clients, and shows whether the leader accepts write
 * classes.
 *
 * A store with enough space costs nothing: no status is requested, and no write is classified.
 */
import { type Failure, failure, isFailure, WriteClass } from '@kvstore/contract';
import type { DefinitionKinds, Outcome } from '@kvstore/state-machine';
import type { Clock } from '@kvstore/std';
import type { NodeStatus } from '../kv-cluster.ts';
import type { PendingWrite } from '../outstanding-batch.ts';
import {
  failedWriteMessage,
  type FullStoreMessage,
  fullStoreMessage,
  leaderOf,
} from './way-out.ts';
import { writeClassOf } from './write-class.ts';

export interface FullStoreOptions {
  readonly definitionKinds: DefinitionKinds;
  readonly term: () => number;
  readonly requestStatuses: (timeoutMs: number) => Promise<readonly NodeStatus[]>;
  readonly clock: Clock;
  readonly onFatal: (error: unknown) => void;
}

interface Report {
  readonly term: number;
  readonly atMs: number;
  readonly acceptsClasses: boolean;
  readonly message: FullStoreMessage | undefined;
  readonly failedWrite: FullStoreMessage | undefined;
}

const STATUS_TIMEOUT_MS = 500;
/** A refusal renews a report of this age in the background. */
const RENEW_MS = 1_000;
/** An older report is not used, so a refused write waits for a new one. */
const REPORT_MS_MAX = 3_000;
const RETRY_AFTER_MS = 1_000;
/** For a disk that has no room even for essential writes, or if no member has named the cause. */
const NO_SPACE_LEFT =
  'the disk of the leader is full, or it cannot write its files: nothing was written.';
const FREE_SPACE = 'Free space on the disk, or enlarge it';
const STORE_FULL = 'store-full';
const ASK_OPERATOR = 'Ask an operator to run `kvstore status`.';

/** Whether the result is one of `FullStore.refusalOf`. */
export function isDiskRefusal(result: Outcome | Failure): result is Failure {
  return isFailure(result) && result.operatorDetail !== undefined;
}

/** Whether a majority lacks the disk space for the write, so that nothing was written. */
export function isStoreFull({ extra }: Failure): boolean {
  return extra?.['reason'] === STORE_FULL;
}

export class FullStore {
  readonly #options: FullStoreOptions;
  #report: Report | undefined;
  #isAsking = false;

  constructor(options: FullStoreOptions) {
    this.#options = options;
  }

  /** Whether the current leader has recently refused a write, and the members have been asked why. */
  get isKnown(): boolean {
    if (this.#report === undefined) return false;
    const { term, atMs } = this.#report;
    const { clock, term: currentTerm } = this.#options;
    return term === currentTerm() && clock.monotonicMs() - atMs < REPORT_MS_MAX;
  }

  /**
   * The answer to a refused write. An essential one is refused only if no space at all is left.
   * The reason `store-full` means that a majority lacks space, so another leader would refuse too.
   */
  refusalOf(writeClass: WriteClass): Failure {
    const isExplained = this.isKnown && writeClass !== WriteClass.essential;
    const shortOfSpace = isExplained ? this.#report?.message : undefined;
    const message = shortOfSpace ?? (this.isKnown ? this.#report?.failedWrite : undefined);
    const retry = { retryAfterMs: RETRY_AFTER_MS };
    if (message === undefined) {
      const refusal = failure('UNAVAILABLE', `${NO_SPACE_LEFT} ${ASK_OPERATOR}`, retry);
      return { ...refusal, operatorDetail: `${NO_SPACE_LEFT} ${FREE_SPACE}` };
    }
    const cause = `nothing was written: ${message.cause}`;
    const reason = shortOfSpace && { extra: { reason: STORE_FULL } };
    const refusal = failure('UNAVAILABLE', `${cause} ${ASK_OPERATOR}`, { ...retry, ...reason });
    return { ...refusal, operatorDetail: `${cause} ${message.remedy}` };
  }

  /** The class to declare for a write, while `isKnown`. */
  classOf({ command }: PendingWrite): WriteClass {
    if (this.#report?.acceptsClasses !== true) return WriteClass.growing;
    return writeClassOf(command, this.#options.definitionKinds);
  }

  onRefused(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const isRecent = this.isKnown && nowMs - (this.#report?.atMs ?? 0) < RENEW_MS;
    if (!isRecent && !this.#isAsking) this.#ask().catch(this.#options.onFatal);
  }

  async #ask(): Promise<void> {
    const { requestStatuses, clock } = this.#options;
    const term = this.#options.term();
    this.#isAsking = true;
    const nodes = await requestStatuses(STATUS_TIMEOUT_MS);
    this.#isAsking = false;
    const leader = leaderOf(nodes);
    const atMs = clock.monotonicMs();
    // A busy leader may answer too late. What it said before still holds in the same term.
    if (leader === undefined && this.#report?.term === term) {
      this.#report = { ...this.#report, atMs };
      return;
    }
    const acceptsClasses = leader?.term === term && leader.space !== undefined;
    const message = fullStoreMessage(nodes);
    this.#report = { term, atMs, acceptsClasses, message, failedWrite: failedWriteMessage(nodes) };
  }
}
