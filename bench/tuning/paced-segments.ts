/**
 * Segments in memory whose flushes and merges take time, one after another. Time is counted in
 * requests, so a run is the same on every machine. With instant flushes, writes would hardly ever
 * hold their memory, which would flatter `tuning: auto`.
 */
import type { SegmentMetadata, SegmentStore } from '@kvstore/lsm';
import { MemorySegmentStore } from '@kvstore/testing';

export class PacedSegments extends MemorySegmentStore {
  readonly #bytesPerRequest: number;
  readonly #queue: { bytes: number; readonly done: () => void }[] = [];

  constructor(bytesPerRequest: number) {
    super();
    this.#bytesPerRequest = bytesPerRequest;
  }

  get isBusy(): boolean {
    return this.#queue.length > 0;
  }

  /** Advances time by the given number of requests. Resolves when the engine has reacted. */
  async pass(requests: number): Promise<void> {
    const [step] = this.#queue;
    if (step !== undefined) {
      step.bytes -= requests * this.#bytesPerRequest;
      if (step.bytes <= 0) this.#queue.shift()?.done();
    }
    await new Promise(setImmediate);
  }

  override async write(...task: Parameters<SegmentStore['write']>) {
    const segments = await super.write(...task);
    await this.#writing(segments);
    return segments;
  }

  override async merge(...task: Parameters<SegmentStore['merge']>) {
    const result = await super.merge(...task);
    await this.#writing(result.segments);
    return result;
  }

  #writing(segments: readonly SegmentMetadata[]): Promise<void> {
    const bytes = segments.reduce((sum, segment) => sum + segment.bytes, 0);
    return new Promise((done) => void this.#queue.push({ bytes, done }));
  }
}
