/** The progress of a restore, in memory and in its checkpoint. */
import type { RestorePhase, RestoreState } from '@kvstore/contract';
import type { Clock } from '@kvstore/std';
import type { BackupError } from '../backup-error.ts';
import { type RestoreCheckpoint, writeCheckpoint } from './restore-checkpoint.ts';

const SAVE_MS = 1_000;

export class RestoreProgress {
  readonly #path: string;
  readonly #clock: Pick<Clock, 'wallMs'>;
  #note: RestoreCheckpoint;
  #failure: BackupError | undefined;

  constructor(path: string, note: RestoreCheckpoint, clock: Pick<Clock, 'wallMs'>) {
    this.#path = path;
    this.#note = note;
    this.#clock = clock;
  }

  get note(): RestoreCheckpoint {
    return this.#note;
  }

  begin(phase: RestorePhase, of?: number): void {
    this.update({ phase, done: 0, of });
  }

  /** Updates the state in memory, without saving a checkpoint. */
  update(state: Partial<RestoreState>): void {
    this.#note = { ...this.#note, state: { ...this.#note.state, ...state } };
  }

  fail(error: BackupError): void {
    const { code } = error;
    const remedy = `${error.remedy}${undoAdvice(this.#note)}`;
    this.#failure = error;
    const message = `${this.refusal === undefined ? '' : 'Nothing was changed: '}${error.message}`;
    this.update({ phase: 'failed', trouble: { code, message, remedy } });
    if (this.refusal !== undefined) this.update({ settings: undefined, warnings: undefined });
  }

  /** The restore's error, if it failed before changing anything. */
  get refusal(): BackupError | undefined {
    return this.#note.isChanging === true ? undefined : this.#failure;
  }

  /** Resolves when the checkpoint is durable. */
  async save(changes: Partial<Omit<RestoreCheckpoint, 'state' | 'savedMs'>> = {}): Promise<void> {
    this.#note = { ...this.#note, ...changes, savedMs: this.#clock.wallMs() };
    await writeCheckpoint(this.#path, this.#note);
  }

  /** The checkpoint is more than a second old. */
  get isSaveDue(): boolean {
    return Math.abs(this.#clock.wallMs() - this.#note.savedMs) >= SAVE_MS;
  }
}

function undoAdvice({ undo, request }: RestoreCheckpoint): string {
  if (undo === undefined || undo.revision === 0) return '';
  const range = request.namespace === undefined ? 'everything' : 'the same range';
  return ` To get back the keys from before this restore, restore ${range} with \`--from ${undo.history} --revision ${undo.revision} --replace\`.`;
}
