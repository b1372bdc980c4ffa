/**
 * A snapshot of another storage that is being received, file by file. If it is abandoned, the
 * received parts stay for the next snapshot that has the same files.
 */
import { assert, type LogPosition } from '@kvstore/std';
import type { IncomingFiles } from './engine-files.ts';
import type { SnapshotSegment, SnapshotState } from './snapshot-manifest.ts';

export interface ReceivedFile {
  readonly sha256: string;
  readonly bytes: number;
  /** The number of bytes of this file that an earlier, abandoned transfer has already received. */
  readonly received: number;
}

export class ReceivedSnapshot {
  readonly files: readonly ReceivedFile[];
  readonly #state: SnapshotState;
  readonly #incoming: IncomingFiles;
  readonly #finished = new Set<number>();
  readonly #install: () => Promise<void>;

  constructor(
    state: SnapshotState,
    incoming: IncomingFiles,
    received: readonly number[],
    install: () => Promise<void>,
  ) {
    this.#state = state;
    this.#incoming = incoming;
    this.#install = install;
    this.files = state.segments.map(({ sha256, bytes }, i) => {
      return { sha256, bytes, received: received[i] ?? 0 };
    });
  }

  /** Position of the store after the installation. */
  get position(): LogPosition {
    return this.#state.position;
  }

  write(fileIndex: number, offset: number, bytes: Uint8Array): Promise<void> {
    return this.#incoming.write(this.#segment(fileIndex), offset, bytes);
  }

  /**
   * Makes the file durable and verifies it. Resolves to false if it differs from the manifest and
   * must be received again.
   */
  async finish(fileIndex: number): Promise<boolean> {
    const isValid = await this.#incoming.finish(this.#segment(fileIndex));
    if (isValid) this.#finished.add(fileIndex);
    return isValid;
  }

  /**
   * Replaces the whole content of the store in one step. If it rejects, the store has its old
   * durable state.
   */
  async install(): Promise<void> {
    assert(this.#finished.size === this.files.length, 'a file of the snapshot is not verified');
    await this.#install();
  }

  #segment(fileIndex: number): SnapshotSegment {
    const segment = this.#state.segments[fileIndex];
    assert(segment !== undefined, 'the file index must be within the snapshot');
    return segment;
  }
}
