/**
 * Finds the revision that was current at a log time, for reads. No index of times is stored, so this
 * searches the revisions themselves, whose times never decrease. Each probe costs two lookups in the
 * store. To need few probes, the search interpolates, and starts between the nearest revisions that
 * earlier searches have found.
 *
 * Invariant: the result does not depend on the samples, which are only a cache. Apply never uses them.
 */
import type { Revision } from '@kvstore/std';

/** A revision and its log time. */
export interface Sample {
  readonly revision: number;
  readonly time: number;
}

/** About 1 MiB. */
const SAMPLES_MAX = 16_384;
/** Interpolation is slow if writes come in bursts. After this many poor probes, one bisects. */
const POOR_PROBES_MAX = 2;

export class TimeIndex {
  readonly #timeOf: (revision: Revision) => number;
  /** In order of revisions, and so of times. */
  #samples: Sample[] = [];

  constructor(timeOf: (revision: Revision) => number) {
    this.#timeOf = timeOf;
  }

  /**
   * Returns the last revision at or before `time`. `oldest` must not be after that time, and
   * `newest` is the current revision. Only revisions above `oldest` are probed.
   */
  revisionAt(time: number, oldest: Sample, newest: Revision): Revision {
    const position = this.#positionAfter(time);
    const [before, after] = [this.#samples[position - 1], this.#samples[position]];
    let low = before !== undefined && before.revision >= oldest.revision ? before : oldest;
    if (low.revision === newest) return newest;
    // A sample after `time` is also after `oldest`, so it has not been compacted.
    let high = after ?? this.#probe(newest);
    if (high.time <= time) return newest;
    let poorProbes = 0;
    while (high.revision - low.revision > 1) {
      const width = high.revision - low.revision;
      // Aim between the last revision of this millisecond and the first one of the next.
      const fraction =
        poorProbes < POOR_PROBES_MAX ? (time + 0.5 - low.time) / (high.time - low.time) : 0.5;
      const step = Math.min(Math.max(Math.round(fraction * width), 1), width - 1);
      const probe = this.#probe(low.revision + step);
      if (probe.time <= time) low = probe;
      else high = probe;
      poorProbes = high.revision - low.revision > Math.ceil(width / 2) ? poorProbes + 1 : 0;
    }
    const found = [low, high].filter((each) => each !== before && each !== after);
    this.#remember(position, found);
    return low.revision as Revision;
  }

  #probe(revision: number): Sample {
    return { revision, time: this.#timeOf(revision as Revision) };
  }

  /** The position of the first sample that is after `time`. */
  #positionAfter(time: number): number {
    let [low, high] = [0, this.#samples.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#samples[middle] as Sample).time <= time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #remember(position: number, samples: readonly Sample[]): void {
    this.#samples.splice(position, 0, ...samples);
    if (this.#samples.length > SAMPLES_MAX)
      this.#samples = this.#samples.filter((_, n) => n % 2 === 1);
  }
}
