/** The progress of a restore, in memory and in its checkpoint. */
import type { RestorePhase, RestoreState } from '@kvstore/contract';
import type { Clock } from '@kvstore/std';
import type { BackupError } from '../backup-error.ts';
import { type RestoreCheckpoint, writeCheckpoint } from './restore-checkpoint.ts';
import { optionsOf } from './unfinished-restores.ts';

type ChangeCounts = Pick<RestoreState, 'writtenKeys' | 'deletedKeys'>;

const SAVE_INTERVAL_MS = 1_000;

export class RestoreProgress {
  /** Undefined for a dry run, which is not resumed. */
  readonly #path: string | undefined;
  readonly #clock: Pick<Clock, 'wallMs'>;
  #checkpoint: RestoreCheckpoint;
  /** What `advance` was given since `#checkpoint` was last updated. */
  #uncounted = 0;
  #counts: ChangeCounts | undefined;
  #failure: BackupError | undefined;

  constructor(
    path: string | undefined,
    checkpoint: RestoreCheckpoint,
    clock: Pick<Clock, 'wallMs'>,
  ) {
    this.#path = path;
    this.#checkpoint = checkpoint;
    this.#clock = clock;
  }

  /** The current checkpoint, including changes that are not saved yet. */
  get checkpoint(): RestoreCheckpoint {
    if (this.#uncounted > 0) {
      const { state } = this.#checkpoint;
      // Clients may add differences after the total was counted.
      const done = Math.min(state.done + this.#uncounted, state.of ?? Infinity);
      this.#checkpoint = { ...this.#checkpoint, state: { ...state, ...this.#counts, done } };
      [this.#uncounted, this.#counts] = [0, undefined];
    }
    return this.#checkpoint;
  }

  /** Starts a phase. Its progress, `done`, counts up to `total`, if that is known. */
  beginPhase(phase: RestorePhase, total?: number): void {
    this.update({ phase, done: 0, of: total });
  }

  /** Adds to `done`. It is called for each key, so it copies nothing until the checkpoint is read. */
  advance(units: number, counts?: ChangeCounts): void {
    this.#uncounted += units;
    this.#counts = counts ?? this.#counts;
  }

  /** Updates the state in memory, without saving a checkpoint. */
  update(state: Partial<RestoreState>): void {
    const { checkpoint } = this;
    this.#checkpoint = { ...checkpoint, state: { ...checkpoint.state, ...state } };
  }

  /**
   * Marks the restore as failed. If it has not changed the cluster, the message says so, and the
   * report (`settings`) and warnings about what it would have restored are dropped.
   */
  fail(error: BackupError): void {
    const { code } = error;
    const remedy = `${error.remedy}${undoAdvice(this.#checkpoint)}`.trim();
    this.#failure = error;
    const isClusterUnchanged = this.#checkpoint.isChanging !== true;
    const message = isClusterUnchanged ? `Nothing was changed: ${error.message}` : error.message;
    this.update({ phase: 'failed', trouble: { code, message, remedy } });
    if (isClusterUnchanged) this.update({ settings: undefined, warnings: undefined });
  }

  get failureBeforeAnyChange(): BackupError | undefined {
    return this.#checkpoint.isChanging === true ? undefined : this.#failure;
  }

  /** Resolves when the checkpoint is durable. */
  async save(changes: Partial<Omit<RestoreCheckpoint, 'state' | 'savedMs'>> = {}): Promise<void> {
    this.#checkpoint = { ...this.checkpoint, ...changes, savedMs: this.#clock.wallMs() };
    if (this.#path !== undefined) await writeCheckpoint(this.#path, this.#checkpoint);
  }

  /** Whether the last save was at least a second ago. `Math.abs` covers a wall clock that was set back. */
  get isSaveDue(): boolean {
    return Math.abs(this.#clock.wallMs() - this.#checkpoint.savedMs) >= SAVE_INTERVAL_MS;
  }
}

/**
 * `undo` identifies the cluster's state before the restore. At revision 0, there were no keys to
 * get back.
 */
function undoAdvice({ undo, request }: RestoreCheckpoint): string {
  if (undo === undefined || undo.revision === 0) return '';
  const [range, all] =
    request.namespace === undefined ? ['everything', ' --all'] : ['the same range', ''];
  return ` To get back the keys from before this restore, restore ${range} with \`${optionsOf(undo)} --replace${all}\`.`;
}
