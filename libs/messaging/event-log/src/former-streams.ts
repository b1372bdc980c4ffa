/**
 * Deletes the streams of former epochs. The newest of them stays, unless it is larger than a stream
 * may be. All older ones are deleted, including those that a crash has left.
 *
 * No storage loses entries that it needs: consensus keeps what the archive does not have yet. Data
 * that consensus has truncated is on the disks of a majority of the storages, which send it as a
 * snapshot.
 *
 * Even a deposed leader may safely do this: epochs only grow, so streams that are old for it are
 * older still for its successor.
 */
import type { ArchiverCounters, ArchiverEvent } from './archiver-report.ts';
import type { LogStreams, Unavailable } from './log-streams.ts';
import { StreamErrorKind } from './stream-error.ts';

export interface FormerStreamsOptions {
  readonly streams: LogStreams;
  readonly streamBytesMax: number;
  readonly counters: Pick<ArchiverCounters, 'deleted' | 'errors'>;
  readonly emit: (event: ArchiverEvent) => void;
}

export class FormerStreams {
  readonly #options: FormerStreamsOptions;
  #isDenialReported = false;

  constructor(options: FormerStreamsOptions) {
    this.#options = options;
  }

  /**
   * Deletes the streams that are not kept while `epoch` is in effect. If this process may not delete
   * them, that is reported once, and archiving continues. It tries again with the next epoch, with
   * the next leader, or when the server lacks space.
   */
  async deleteBefore(epoch: number): Promise<'done' | Unavailable> {
    const { counters, emit } = this.#options;
    const failure = await this.#deleteBefore(epoch);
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

  async #deleteBefore(epoch: number): Promise<Unavailable | undefined> {
    const { streams, counters, emit } = this.#options;
    const found = await streams.epochs();
    if (found.kind === 'unavailable') return found;
    for (const former of found.epochs) {
      if (former >= epoch || (former === epoch - 1 && (await this.#mayStay(former)))) continue;
      const deleted = await streams.delete(former);
      if (deleted.kind === 'unavailable') return deleted;
      if (deleted.kind === 'missing') continue;
      counters.deleted += 1;
      emit({ kind: 'stream-deleted', epoch: former, stream: streams.nameOf(former) });
    }
    return undefined;
  }

  async #mayStay(epoch: number): Promise<boolean> {
    const facts = await this.#options.streams.look(epoch);
    return facts.kind !== 'stream' || facts.bytes <= this.#options.streamBytesMax;
  }
}
