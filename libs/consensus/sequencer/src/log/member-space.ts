/** How short of space this member is. Its log and its storage may be on different disks. */
import { SpaceLevel, STORAGE_SILENT_MS } from '@kvstore/contract';
import type { SequencerOptions } from '../sequencer-options.ts';

type Options = Pick<SequencerOptions, 'space' | 'clock'>;

export class MemberSpace {
  readonly #options: Options;
  #storage: { readonly level: SpaceLevel; readonly atMs: number } | undefined;

  constructor(options: Options) {
    this.#options = options;
  }

  /** The higher of the two disks' levels. */
  get level(): SpaceLevel {
    const { space, clock } = this.#options;
    const logLevel = space?.level ?? SpaceLevel.ample;
    const storage = this.#storage;
    if (storage === undefined || storage.level <= logLevel) return logLevel;
    return clock.monotonicMs() - storage.atMs <= STORAGE_SILENT_MS ? storage.level : logLevel;
  }

  /** The size of the log's disk. */
  get sizeBytes(): number {
    return this.#options.space?.sizeBytes ?? Infinity;
  }

  /** A storage repeats its report while it is short of space. */
  recordStorageLevel(level: SpaceLevel): void {
    this.#storage = { level, atMs: this.#options.clock.monotonicMs() };
  }
}
