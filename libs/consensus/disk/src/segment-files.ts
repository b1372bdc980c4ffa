/**
 * The files of a log: its segments, oldest first, and its base (the position up to which the log
 * has been compacted). The base moves in two ways: `cut` compacts the log up to the start of a
 * segment, and `install` replaces the whole log. Segments before the base are deleted only after
 * the base is durable.
 *
 * Records have sequence numbers, in write order, and a segment is named after the number of its
 * first record. So an empty segment has the same number as the segment that would follow it. A
 * segment's `previous` is the position at which the log ended when the segment was created. An
 * encrypted file has an encryption header, which holds its data key, wrapped by a master key.
 */
import type { DataKey, Keyring, EncryptionUsage, WrappedKey } from '@kvstore/encryption';
import { assert } from '@kvstore/std';
import type { Disk, LogIndex } from '@kvstore/std';
import type { LogBase } from '@kvstore/raft';
import { BASE_FILE_BYTES, basePosition } from './log-base-file.ts';
import type { LogBaseFile } from './log-base-file.ts';
import type { EncryptionHeader } from './log-cipher.ts';
import { firstSegmentAtCuttableBoundary, firstSegmentToKeep } from './log-segment.ts';
import type { LogSegment } from './log-segment.ts';
import type { SpaceRetry } from './space-retry.ts';

export interface SegmentFilesOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly retry: SpaceRetry;
  /** The key for new files. Undefined while they are plain text. */
  readonly key: () => DataKey | undefined;
  readonly keyring?: Keyring | undefined;
}

export class SegmentFiles {
  readonly #options: SegmentFilesOptions;
  readonly #baseFile: LogBaseFile;
  #segments: readonly LogSegment[];
  #bytes: number;

  constructor(
    options: SegmentFilesOptions,
    baseFile: LogBaseFile,
    segments: readonly LogSegment[],
  ) {
    this.#options = options;
    this.#baseFile = baseFile;
    this.#segments = segments;
    this.#bytes = segments.reduce((sum, { bytes }) => sum + bytes, BASE_FILE_BYTES);
  }

  get newest(): LogSegment | undefined {
    return this.#segments.at(-1);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get baseIndex(): LogIndex {
    return basePosition(this.#baseFile.stored).index;
  }

  /** How many bytes of the files are plain text, and how many are encrypted under each master key. */
  get encryptionUsage(): Omit<EncryptionUsage, 'plainLeftovers'> {
    const { base, encryption } = this.#baseFile.stored;
    const files = this.#segments.map(({ cipher, bytes }) => ({
      header: cipher?.encryption,
      bytes,
    }));
    if (base !== undefined) files.push({ header: encryption, bytes: BASE_FILE_BYTES });
    const bytesByMasterKey: Record<string, number> = {};
    let plaintextBytes = 0;
    for (const { header, bytes } of files) {
      const masterKeyName = header?.key.masterKey;
      if (masterKeyName === undefined) plaintextBytes += bytes;
      else bytesByMasterKey[masterKeyName] = (bytesByMasterKey[masterKeyName] ?? 0) + bytes;
    }
    return { plaintextBytes, bytesByMasterKey };
  }

  /** The data keys of all encrypted files, including the base file. */
  get keys(): readonly WrappedKey[] {
    const { base, encryption } = this.#baseFile.stored;
    const headers = [base && encryption, ...this.#segments.map(({ cipher }) => cipher?.encryption)];
    return headers.flatMap((header) => header?.key ?? []);
  }

  /**
   * A segment is stale if it should be encrypted with the current master key, but is not. Segments
   * are not rewritten, so a stale one has to be cut away. Returns the lowest index at which a cut
   * removes all stale segments.
   *
   * Returns 'none' if no segment is stale. A cut is only possible at the start of a segment, so the
   * result is 'new-segment' if no suitable segment follows the stale ones yet.
   */
  get staleEncryptionUpTo(): LogIndex | 'none' | 'new-segment' {
    const lastStale = this.#segments.findLastIndex(({ cipher }) =>
      this.#hasStaleEncryption(cipher?.encryption),
    );
    if (lastStale < 0) return 'none';
    const firstKept = firstSegmentAtCuttableBoundary(this.#segments, lastStale + 1);
    return firstKept?.previous.index ?? 'new-segment';
  }

  /** Saves the base again if it is not under the current master key. */
  async encryptBase(): Promise<void> {
    const { base, firstSequence, encryption } = this.#baseFile.stored;
    if (base !== undefined && this.#hasStaleEncryption(encryption))
      await this.#saveBase(base, firstSequence);
  }

  #hasStaleEncryption(encryption: EncryptionHeader | undefined): boolean {
    const { key, keyring } = this.#options;
    // A plain file is stale once new files are encrypted.
    if (encryption === undefined) return key() !== undefined;
    return keyring?.isUnderCurrentMaster(encryption.key) !== true;
  }

  /**
   * Appends a segment. If the newest segment is empty (its `lowestIndex` is Infinity) and has the
   * same first sequence number, the new segment replaces it.
   */
  add(segment: LogSegment): void {
    const { newest } = this;
    if (newest?.firstSequence === segment.firstSequence && newest.lowestIndex === Infinity) {
      this.#segments = this.#segments.slice(0, -1);
      this.#bytes -= newest.bytes;
    }
    const startsAfterNewest =
      this.newest === undefined || this.newest.firstSequence < segment.firstSequence;
    assert(
      startsAfterNewest,
      'a new segment must start at a higher sequence number than the newest one',
    );
    this.#segments = [...this.#segments, segment];
    this.#bytes += segment.bytes;
  }

  /**
   * Returns the highest index, up to `limit`, at which the log can be cut, or undefined if there is
   * none. The cut must delete a segment, and leave at least `keptBytes`. `activeBytes` is the used
   * part of the newest segment.
   */
  findCutIndex(limit: LogIndex, keptBytes: number, activeBytes: number): LogIndex | undefined {
    const firstKept = firstSegmentToKeep(this.#segments, activeBytes, limit, keptBytes);
    return firstKept === undefined || firstKept.previous.index <= this.baseIndex
      ? undefined
      : firstKept.previous.index;
  }

  /**
   * Cuts the log right before the segment that follows `base`. `onDurable` is called when the base
   * is durable and before files are deleted, so that readers stop using them.
   */
  async cut(base: LogBase, onDurable: (firstKept: LogSegment) => void): Promise<void> {
    const startsAfterBase = ({ previous }: LogSegment): boolean =>
      previous.index === base.position.index;
    // Take the last match: after a conflicting suffix was replaced, two segments can begin after
    // the same index.
    const firstKept = this.#segments.findLast(startsAfterBase);
    assert(firstKept !== undefined, 'a cut must be at a segment boundary');
    assert(
      firstKept.previous.chain === base.position.chain,
      'the chain of the new base must match the chain before the first kept segment',
    );
    await this.#saveBase(base, firstKept.firstSequence);
    onDurable(firstKept);
    await this.#dropBefore(firstKept.firstSequence);
  }

  /**
   * Replaces the whole log by `base`. `nextSequence` is the next unused sequence number.
   * `onDurable` gets the number at which the new log starts.
   */
  async install(
    base: LogBase,
    nextSequence: number,
    onDurable: (firstSequence: number) => void,
  ): Promise<void> {
    // Unlike in `add`, an empty old segment is not replaced. Skip its number, so that it is deleted
    // with the others and the new segment gets a different name.
    const isNewestEmpty = this.newest?.firstSequence === nextSequence;
    const firstSequence = isNewestEmpty ? nextSequence + 1 : nextSequence;
    await this.#saveBase(base, firstSequence);
    onDurable(firstSequence);
    await this.#dropBefore(firstSequence);
    assert(this.#segments.length === 0, 'no segment may remain after a base is installed');
  }

  close(): Promise<void> {
    return this.#baseFile.close();
  }

  async #saveBase(base: LogBase, firstSequence: number): Promise<void> {
    const { retry, key } = this.#options;
    await retry.run(() => this.#baseFile.save(base, firstSequence, key()));
  }

  async #dropBefore(sequence: number): Promise<void> {
    const { disk, directory, retry } = this.#options;
    const isBefore = ({ firstSequence }: LogSegment): boolean => firstSequence < sequence;
    const dropped = this.#segments.filter(isBefore);
    this.#segments = this.#segments.filter((segment) => !isBefore(segment));
    for (const { path, bytes } of dropped) {
      await retry.run(() => disk.unlink(path));
      this.#bytes -= bytes;
    }
    await retry.run(() => disk.syncDirectory(directory));
  }
}
