/**
 * Deletes the archive streams of earlier epochs. The previous epoch's stream is kept unless it
 * exceeds the size limit. All older streams are deleted, including any left behind by a crash.
 *
 * A storage that lags can catch up without the deleted streams. Either the entries that it needs
 * are still in the consensus log, which keeps at least every entry that is not yet archived. Or
 * consensus has compacted them away. In that case a majority of the storages has their data on
 * disk, and can send a snapshot.
 *
 * Deleting is safe even on a deposed leader: epochs only grow, so a stream that is obsolete for
 * that leader is also obsolete for its successor.
 */
import type { ArchiverCounters, ArchiverEvent } from './archiver-report.ts';
import type { LogStreams, Unavailable } from './log-streams.ts';
import { StreamErrorKind } from './stream-error.ts';

export interface FormerStreamsOptions {
  readonly streams: LogStreams;
  readonly streamBytesMax: () => number;
  readonly counters: Pick<ArchiverCounters, 'deleted' | 'errors'>;
  readonly emit: (event: ArchiverEvent) => void;
}

export class FormerStreams {
  /** The size of the previous epoch's stream, if the last clean-up has kept it. */
  keptBytes = 0;
  readonly #options: FormerStreamsOptions;
  #isDenialReported = false;

  constructor(options: FormerStreamsOptions) {
    this.#options = options;
  }

  /**
   * Deletes the streams that are obsolete in `epoch`. If the server refuses, the refusal is
   * reported once and archiving continues. Deletion is retried with the next epoch, with the next
   * leader, or when the server runs out of space.
   */
  async deleteBefore(epoch: number): Promise<'done' | Unavailable> {
    const { counters, emit } = this.#options;
    const failure = await this.#deleteObsoleteStreams(epoch);
    if (failure === undefined) {
      this.#isDenialReported = false;
      return 'done';
    }
    const { error, detail } = failure;
    if (error !== StreamErrorKind.denied && error !== StreamErrorKind.refused) return failure;
    counters.errors.set(error, (counters.errors.get(error) ?? 0) + 1);
    if (!this.#isDenialReported) emit({ kind: 'streams-stay', error, detail });
    this.#isDenialReported = true;
    return 'done';
  }

  async #deleteObsoleteStreams(epoch: number): Promise<Unavailable | undefined> {
    const { streams, counters, emit } = this.#options;
    const found = await streams.listEpochs();
    if (found.kind === 'unavailable') return found;
    this.keptBytes = 0;
    for (const former of found.epochs) {
      if (former >= epoch) continue;
      const isPreviousEpoch = former === epoch - 1;
      if (isPreviousEpoch && (await this.#isWithinSizeLimit(former))) continue;
      const deleted = await streams.delete(former);
      if (deleted.kind === 'unavailable') return deleted;
      if (deleted.kind === 'missing') continue;
      counters.deleted += 1;
      emit({ kind: 'stream-deleted', epoch: former, stream: streams.nameOf(former) });
    }
    return undefined;
  }

  /** Also returns true if the size cannot be read, so that the stream is kept in case of doubt. */
  async #isWithinSizeLimit(epoch: number): Promise<boolean> {
    const metadata = await this.#options.streams.readMetadata(epoch);
    if (metadata.kind !== 'stream') return true;
    if (metadata.bytes > this.#options.streamBytesMax()) return false;
    this.keptBytes = metadata.bytes;
    return true;
  }
}
