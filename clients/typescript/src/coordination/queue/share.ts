/**
 * Divides the due jobs among the workers, which would collide at each claim if all took the oldest.
 * A job belongs to the worker whose rank its id hashes to. That one may be busy or dead, so others
 * take a job that they have seen a few times, the next ranks first. Only the claim decides.
 *
 * Patience is counted in looks and not in time. On a slow store, all jobs would otherwise be overdue.
 */
import type { WaitingJob } from './layout.ts';
import type { Place } from './roster.ts';

type Named = Pick<WaitingJob, 'id' | 'key'>;

interface Sighting {
  /** How many more looks it takes until this worker claims the job. */
  readonly looksLeft: number;
  readonly atMs: number;
}

const LOOKS_MAX = 4;
/** The least time between two looks that count, for a worker without and with jobs of its own. */
const LOOK_MS = { idle: 10, busy: 500 } as const;
/** The owner of a job needs about this many commits to get to it. */
const COMMITS_PER_LOOK = 2;

export class Share {
  readonly #place: () => Place;
  /** The due jobs of other workers, by their keys. */
  #sightings = new Map<string, Sighting>();
  #commitMs = 0;

  constructor(place: () => Place) {
    this.#place = place;
  }

  get workers(): number {
    return this.#place().workers;
  }

  /** Grows with the time of a commit, so that workers do not collide more often when the store is slow. */
  get idleLookMs(): number {
    return Math.min(Math.max(COMMITS_PER_LOOK * this.#commitMs, LOOK_MS.idle), LOOK_MS.busy);
  }

  /** The time until an idle worker should look again. */
  get waitMs(): number {
    const isPending = [...this.#sightings.values()].some(({ looksLeft }) => looksLeft > 0);
    return isPending ? this.idleLookMs : Infinity;
  }

  recordCommit(elapsedMs: number): void {
    this.#commitMs = elapsedMs;
  }

  own<Job extends Named>(jobs: readonly Job[]): Job[] {
    const place = this.#place();
    return jobs.filter((job) => distanceOf(job, place) === 0);
  }

  /** `due` must be the first due jobs, and up to date. */
  look(due: readonly Named[], atMs: number): void {
    const place = this.#place();
    const others = due.filter((job) => distanceOf(job, place) > 0);
    const intervalMs = others.length === due.length ? this.idleLookMs : LOOK_MS.busy;
    const sightingOf = (job: Named): Sighting => {
      const last = this.#sightings.get(job.key);
      if (last === undefined)
        return { looksLeft: Math.min(distanceOf(job, place), LOOKS_MAX), atMs };
      return atMs - last.atMs < intervalMs ? last : { looksLeft: last.looksLeft - 1, atMs };
    };
    this.#sightings = new Map(others.map((job) => [job.key, sightingOf(job)]));
  }

  /** Returns the jobs that this worker should claim, in their order. */
  choose<Job extends Named>(due: readonly Job[]): Job[] {
    return due.filter(({ key }) => (this.#sightings.get(key)?.looksLeft ?? 0) <= 0);
  }
}

/** How many ranks this worker comes after the owner of the job. */
function distanceOf({ id }: Named, { rank, workers }: Place): number {
  return workers === 1 ? 0 : (rank - (hashOf(id) % workers) + workers) % workers;
}

/** FNV-1a without its low bits, which depend only on the low bits of the characters. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return hash >>> 8;
}
