/**
 * Publishes beacons: periodic messages with this storage's state. A beacon is due a short interval
 * after the previous one if the state has changed, because others may wait for that change. An
 * unchanged state is repeated after a longer interval, which is longest while the leader rests.
 *
 * Each `on…` method sends a beacon only if one is due. That normally happens on an announcement,
 * when all processes are awake anyway. A timer sends the beacon if no announcement arrives. The
 * interval that these callers pass to `#publishIfDue` applies only to an unchanged state. `publish`
 * sends a beacon whether or not one is due.
 */
import {
  type Beacon,
  type Bus,
  type FrameCodec,
  sealBeacon,
  type Subjects,
} from '@kvstore/contract';
import { Alarm, type Clock, type LogTimeMs, type Timers } from '@kvstore/std';

export interface BeaconsOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The state to publish. Undefined before this storage knows its cluster. */
  readonly readState: () => Omit<Beacon, 'nextDue' | 'wallMs'> | undefined;
  /** Returns the log time at which the next item expires. Reads the store, and throws if that fails. */
  readonly nextDue: () => LogTimeMs | undefined;
  readonly onError: (error: unknown) => void;
}

/** The interval between two beacons with changes, unless an announcement comes first. */
const CHANGED_INTERVAL_MS = 250;
/**
 * An announcement sends a changed beacon this much before it is due. That is the interval of
 * announcements under load, so one always comes before the timer. The beacons of all storages then
 * leave together, while their receivers are awake.
 */
const ANNOUNCEMENT_LEAD_MS = 100;
/**
 * Replaces `CHANGED_INTERVAL_MS` while expiry is behind: more keys have expired than one entry can
 * remove, and each beacon prompts the leader to append another entry.
 */
const EXPIRY_BEHIND_INTERVAL_MS = 20;
/**
 * The interval between two unchanged beacons. They are repeated for processes that missed one or
 * have just started.
 */
const UNCHANGED_INTERVAL_MS = 750;
/** The interval between unchanged beacons while the leader rests: every third announcement. */
const RESTING_INTERVAL_MS = 2_800;

export class Beacons {
  readonly #options: BeaconsOptions;
  readonly #alarm: Alarm;
  /** Content and time of the last beacon. */
  #lastSummary = '';
  #sentAtMs = Number.NEGATIVE_INFINITY;
  /** The time until which the leader has announced that it may be silent. */
  #restsUntilMs = Number.NEGATIVE_INFINITY;
  #isExpiryBehind = false;
  #stopped = false;

  constructor(options: BeaconsOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock, options.timers, () =>
      this.#publishIfDue(UNCHANGED_INTERVAL_MS),
    );
  }

  start(): void {
    this.#scheduleNextBeacon();
  }

  stop(): void {
    this.#stopped = true;
    this.#alarm.cancel();
  }

  /** Called for each announcement. `restMs` is how long the leader will rest, or 0. */
  onLeaderAnnouncement(restMs: number): void {
    this.#restsUntilMs = this.#options.clock.monotonicMs() + restMs;
    const unchangedMs = restMs > 0 ? RESTING_INTERVAL_MS : UNCHANGED_INTERVAL_MS;
    this.#publishIfDue(unchangedMs, ANNOUNCEMENT_LEAD_MS);
  }

  /**
   * Called when another storage searches for a source of a snapshot. That storage may have missed
   * the last beacon, so even an unchanged beacon is repeated after the short interval.
   */
  onSnapshotSearch(): void {
    this.#publishIfDue(CHANGED_INTERVAL_MS);
  }

  /** Called when the state may have changed between announcements. */
  onStateChanged(): void {
    this.#publishIfDue(UNCHANGED_INTERVAL_MS);
  }

  /**
   * Called when expired items remain after an entry was applied. The beacon prompts the leader to
   * append another entry.
   */
  onExpiryBehind(): void {
    this.#isExpiryBehind = true;
    this.#publishIfDue(UNCHANGED_INTERVAL_MS);
  }

  publish(): void {
    const { bus, frames, subjects, clock, readState, nextDue, onError } = this.#options;
    const state = readState();
    if (state === undefined) return;
    let beacon: Beacon;
    try {
      beacon = { ...state, nextDue: nextDue(), wallMs: clock.wallMs() };
    } catch (error) {
      // If this error fences the storage, the fencing sends a beacon of its own.
      onError(error);
      return;
    }
    this.#sentAtMs = clock.monotonicMs();
    this.#lastSummary = this.#summary();
    this.#isExpiryBehind = false;
    frames.recordFeatureLevel(beacon.featureLevel);
    bus.publish(subjects.beacon, sealBeacon(frames, beacon));
  }

  /**
   * Publishes a beacon if the last one is `unchangedMs` old. A changed state is published earlier,
   * from `leadMs` before `#changeDueMs` on.
   */
  #publishIfDue(unchangedMs: number, leadMs = 0): void {
    // Add a millisecond, because timers may fire that much early.
    const nowMs = this.#options.clock.monotonicMs() + 1;
    const isChangeDue =
      nowMs + leadMs >= this.#changeDueMs && this.#summary() !== this.#lastSummary;
    if (isChangeDue || nowMs >= this.#sentAtMs + unchangedMs) this.publish();
    this.#scheduleNextBeacon();
  }

  /** The fields that count as a change of state, joined for comparison. */
  #summary(): string {
    const state = this.#options.readState();
    if (state === undefined) return '';
    const { applied, durable, healthy, needs, cannotFlush, pausesRemovals } = state;
    return `${applied} ${durable} ${healthy} ${needs} ${cannotFlush} ${pausesRemovals}`;
  }

  get #changeDueMs(): number {
    return (
      this.#sentAtMs + (this.#isExpiryBehind ? EXPIRY_BEHIND_INTERVAL_MS : CHANGED_INTERVAL_MS)
    );
  }

  /** Sets the timer for the next beacon, in case no announcement arrives first. */
  #scheduleNextBeacon(): void {
    if (this.#stopped) return;
    const nowMs = this.#options.clock.monotonicMs();
    // No announcement is expected during a rest, so the interval then counts from the end of the
    // rest.
    const repeatAtMs = Math.max(this.#sentAtMs, this.#restsUntilMs) + UNCHANGED_INTERVAL_MS;
    const dueMs = this.#summary() === this.#lastSummary ? repeatAtMs : this.#changeDueMs;
    // An overdue beacon is one that could not be sent, so it is retried after a pause.
    this.#alarm.set(dueMs > nowMs ? dueMs : nowMs + CHANGED_INTERVAL_MS);
  }
}
