/**
 * A master key can be retired only when no data needs it, including the log's archive in JetStream.
 * This module tracks which master key each stream of the archive needs. It also deletes the stale
 * streams: those in plain text, or under a master key that is not the current one. Only the leader
 * reports and deletes streams.
 *
 * Checking a stream's first message is enough:
 *   - If the new master key has another name, the archiver starts a new stream (an epoch). So no
 *     stream mixes the two keys.
 *   - If the new key has the same name, a stream may mix them. Its first message then uses the old
 *     key, so the stream is still recognized as stale. The archiver does not notice such a change,
 *     so the stream is deleted while in use, which forces a new epoch.
 */
import type { FrameCodec } from '@kvstore/contract';
import { KeyUnavailableError } from '@kvstore/encryption';
import type { Keyring, EncryptionUsage, WrappedKey } from '@kvstore/encryption';
import type { ArchiveSource } from '@kvstore/sequencer';
import { defaultArchiverConfig } from './archiver-config.ts';
import { encryptedBodyOf } from './encrypted-message.ts';
import { LogStreams, type LogStreamsOptions, type Unavailable } from './log-streams.ts';

export interface ArchiveKeysOptions extends Omit<LogStreamsOptions, 'callTimeoutMs'> {
  /** `source.state` is undefined while this node is not the leader. */
  readonly source: Pick<ArchiveSource, 'state'>;
  readonly frames: FrameCodec;
  readonly keyring: Keyring;
}

interface Stream {
  readonly epoch: number;
  readonly created: string;
  readonly bytes: number;
  /**
   * The data key of the stream's first message, wrapped by a master key. Undefined if the stream is
   * plain text, or holds messages that are not from this cluster.
   */
  readonly key: WrappedKey | undefined;
}

export class ArchiveKeys {
  readonly #options: ArchiveKeysOptions;
  readonly #streams: LogStreams;
  /** The streams that have messages. */
  #knownStreams: readonly Stream[] = [];

  constructor(options: ArchiveKeysOptions) {
    this.#options = options;
    const { callTimeoutMs } = defaultArchiverConfig;
    this.#streams = new LogStreams({ ...options, callTimeoutMs });
  }

  /**
   * The archive's bytes in plain text and under each master key, as of the last `refresh` that
   * succeeded.
   */
  get usage(): Omit<EncryptionUsage, 'plainLeftovers'> {
    const bytesByMasterKey: Record<string, number> = {};
    let plaintextBytes = 0;
    const streams = this.#isLeader ? this.#knownStreams : [];
    for (const { key, bytes } of streams) {
      if (key === undefined) plaintextBytes += bytes;
      else bytesByMasterKey[key.masterKey] = (bytesByMasterKey[key.masterKey] ?? 0) + bytes;
    }
    return { plaintextBytes, bytesByMasterKey };
  }

  /** One data key of each encrypted stream. */
  get keysInUse(): readonly WrappedKey[] {
    if (!this.#isLeader) return [];
    return this.#knownStreams.flatMap(({ key }) => key ?? []);
  }

  get #isLeader(): boolean {
    return this.#options.source.state !== undefined;
  }

  async refresh(): Promise<Unavailable | undefined> {
    const newestEpoch = this.#options.source.state?.epoch ?? 0;
    // This node is not the leader, or the archive has no stream yet.
    if (newestEpoch === 0) return undefined;
    const found = await this.#streams.listEpochs();
    if (found.kind === 'unavailable') return found;
    const streams: Stream[] = [];
    for (const epoch of found.epochs.filter((each) => each <= newestEpoch)) {
      const stream = await this.#inspect(epoch);
      if (stream === undefined) continue;
      const isUnavailable = 'kind' in stream;
      if (isUnavailable) return stream;
      streams.push(stream);
    }
    this.#knownStreams = streams;
    return undefined;
  }

  /**
   * Deletes the stale streams. Resolves to undefined if all are gone, or else to the reason why one
   * remains. If the caller passes `reasonToKeep`, nothing is deleted, and that reason is returned
   * if a stale stream exists.
   */
  async deleteStale(reasonToKeep?: string): Promise<string | undefined> {
    const { source, keyring } = this.#options;
    const failure = await this.refresh();
    if (failure !== undefined) return `JetStream does not answer (${failure.detail})`;
    for (const { epoch, key } of this.#knownStreams) {
      const { state } = source;
      if (state === undefined) return undefined;
      if (key !== undefined && keyring.isUnderCurrentMaster(key)) continue;
      if (reasonToKeep !== undefined) return reasonToKeep;
      const name = this.#streams.nameOf(epoch);
      // Spare the stream in use if the archiver is about to leave it. A later call deletes it.
      const isInUse = epoch >= state.epoch;
      const mustWaitForArchiver = isInUse && (await this.#willArchiverMoveOn(key));
      if (mustWaitForArchiver) return `the archive has not moved on from the stream ${name}`;
      const deleted = await this.#streams.delete(epoch);
      if (deleted.kind === 'unavailable') return `${name} cannot be deleted (${deleted.detail})`;
      this.#knownStreams = this.#knownStreams.filter((stream) => stream.epoch !== epoch);
    }
    return undefined;
  }

  /**
   * Describes the stream of `epoch`. Returns undefined if the stream is missing or empty. The key
   * is read only once per stream, and then taken from `#knownStreams`.
   */
  async #inspect(epoch: number): Promise<Stream | Unavailable | undefined> {
    const metadata = await this.#streams.readMetadata(epoch);
    if (metadata.kind === 'unavailable') return metadata;
    if (metadata.kind === 'missing' || metadata.messages === 0) return undefined;
    const { created, bytes } = metadata;
    const known = this.#knownStreams.find(
      (each) => each.epoch === epoch && each.created === created,
    );
    if (known !== undefined) return { ...known, bytes };
    const first = await this.#streams.fetchMessage(epoch, metadata.firstSequence);
    if (first.kind === 'unavailable') return first;
    const body =
      first.kind === 'message' ? encryptedBodyOf(this.#options.frames, first.data) : undefined;
    return { epoch, created, bytes, key: body?.key };
  }

  /**
   * Whether the archiver will switch from this stale stream to a new epoch by itself. Otherwise
   * only deleting the stream forces a new epoch.
   */
  async #willArchiverMoveOn(key: WrappedKey | undefined): Promise<boolean> {
    const { keyring } = this.#options;
    if (key === undefined) return true;
    // The archiver does not notice a master key that was replaced under the same name.
    if (key.masterKey === keyring.current().wrapped.masterKey) return false;
    try {
      await keyring.open(key);
      return true;
    } catch (error) {
      // The archiver keeps waiting for a key that it cannot open.
      if (error instanceof KeyUnavailableError) return false;
      throw error;
    }
  }
}
