/**
 * Decides how much history can be read. The watermark is the oldest readable revision. Below it, no
 * replica reads anything, even if its files still hold older versions. The store's rule
 * (`RetentionRule`) limits history by age and by number of revisions. Rules exist from feature
 * level 3 on.
 *
 * A "change" is a stored record that names a key written at a given revision. Each version of a key
 * stores its write time. So the time of a revision is found through one of its changes (`timeOf`),
 * without a separate index.
 *
 * Invariants
 *   1. The watermark never decreases. Every state that was current within the last two minutes of
 *      log time stays readable, except when the store starts over (`jumpToRevision`).
 *   2. Only log entries raise the watermark: a command, or the first entry in each ten seconds of
 *      log time.
 *   3. Every revision above the watermark has a change.
 *   4. An upgrade drops no old history. A store that has more than an hour of history when it
 *      reaches level 3 keeps all history until a command sets a rule.
 *   5. The watermark does not pass a revision that a feature holds, except by `jumpToRevision`.
 *   6. From feature level 17 on, the age limit keeps one extra revision. If a store has been idle
 *      since revision 50, the watermark stops at 49. Only changes above the watermark can be
 *      watched, and etcd clients expect that they can always watch the last change.
 */
import { assert, Field, type LogTimeMs, type Revision, struct, type ValueOf } from '@kvstore/std';
import { identityOfChange } from '../authors/change-value.ts';
import { EXTRA_REVISION_LEVEL } from '../feature-level.ts';
import { after } from '../expiry/log-time.ts';
import { lookUpRecord } from '../records/lazy-record.ts';
import { changeKey, newestVersionKeyOf, RETENTION_KEY, setRevision } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import { readWrittenAt } from '../records/stored-record.ts';
import type { SystemState } from '../system-state.ts';
import { TimeIndex } from './time-index.ts';

/** The shortest age that a rule may have. */
export const HISTORY_AGE_MS_MIN = 120_000;
/** The rule is applied once in each such period of log time. */
const CHECK_PERIOD_MS = 10_000;
/** Must never change: from feature level 3 on, this is the rule of every store that has none. */
export const DEFAULT_RETENTION: RetentionRule = { ageMs: 86_400_000, revisions: 1_000_000 };
/**
 * The rule below feature level 3. A store whose history is older than `NEW_STORE_MS_MAX` when it
 * reaches level 3 keeps this rule (invariant 4).
 */
const KEEP_ALL: RetentionRule = { ageMs: 0, revisions: 0 };
/**
 * A store with at most this much history when it reaches level 3 counts as new, and gets the
 * default rule.
 */
const NEW_STORE_MS_MAX = 3_600_000;
const RETENTION_RULES_LEVEL = 3;
/**
 * How far the revision jumps ahead when writes may have been lost. The jump exceeds the number of
 * lost writes, so no revision that a client remembers is reused.
 */
export const REVISIONS_AHEAD = 1_000_000_000;

/**
 * Limits on history. A revision is dropped once it exceeds either limit, unless it was current
 * within the last two minutes.
 */
export type RetentionRule = ValueOf<typeof RETENTION_RULE>;
export const RETENTION_RULE = struct({
  /** States that were current within this time can be read. 0 means no age limit. */
  ageMs: Field.u64,
  /** Number of revisions before the present one that are kept at most. 0 means no limit. */
  revisions: Field.u64,
});

export type RetentionStatus = ValueOf<typeof RETENTION_STATUS>;
export const RETENTION_STATUS = struct({
  /** The present revision. */
  revision: Field.revision,
  /** The oldest revision that can be read. */
  oldest: Field.revision,
  /** The log time of `oldest`. 0 while nothing was dropped. */
  oldestAt: Field.logTime,
  ...RETENTION_RULE.fields,
});

const STORED = struct({ rule: RETENTION_RULE, oldestAt: Field.logTime });

export interface RetentionHooks {
  /** The revisions that features still need. The watermark does not pass them. */
  readonly heldRevisions: () => readonly Revision[];
  /** Called when the revision has jumped ahead, and all history is gone. */
  readonly historyDropped: () => void;
}

/**
 * The hooks are fetched lazily, because the features that provide them are opened after `Retention`
 * is created.
 */
type GetHooks = () => RetentionHooks;

export class Retention {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  readonly #getHooks: GetHooks;
  readonly #timeIndex = new TimeIndex((revision) => this.timeOf(revision));
  #rule = DEFAULT_RETENTION;
  #oldestAt = 0 as LogTimeMs;
  /** Caches the time of revision 1. */
  #firstWriteTime: LogTimeMs | undefined;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, state: SystemState, getHooks: GetHooks) {
    this.#getHooks = getHooks;
    this.#store = store;
    this.#state = state;
    const stored = store.get(RETENTION_KEY);
    if (stored === undefined) return;
    const { rule, oldestAt } = STORED.decode(stored);
    this.#rule = rule;
    this.#oldestAt = oldestAt;
  }

  get retained(): RetentionStatus {
    const { revision, watermark: oldest, featureLevel } = this.#state;
    const rule = featureLevel < RETENTION_RULES_LEVEL ? KEEP_ALL : this.#rule;
    return { ...rule, revision, oldest, oldestAt: this.#oldestAt };
  }

  /** The earliest log time that has a readable revision. Undefined if nothing was ever written. */
  get oldestTime(): LogTimeMs | undefined {
    const { revision, watermark } = this.#state;
    if (watermark > 0) return this.#oldestAt;
    if (revision === 0) return undefined;
    return (this.#firstWriteTime ??= this.timeOf(1 as Revision));
  }

  /** The last revision at or before `time`, for a read. Undefined if that is before `oldestTime`. */
  readableRevisionAt(time: number): Revision | undefined {
    const { revision, watermark } = this.#state;
    const { oldestTime } = this;
    if (oldestTime === undefined || time < oldestTime) return undefined;
    const oldest = { revision: Math.max(watermark, 1), time: oldestTime };
    return this.#timeIndex.revisionAt(time, oldest, revision);
  }

  /**
   * Called when log time has advanced from `before`. Applies the rule if a new period of
   * `CHECK_PERIOD_MS` has begun.
   */
  onTimeAdvanced(before: LogTimeMs): void {
    const { logTime, featureLevel } = this.#state;
    if (periodOf(logTime) === periodOf(before)) return;
    if (featureLevel >= RETENTION_RULES_LEVEL) this.#applyRule();
  }

  /**
   * Returns the log time at which the age limit lets the watermark reach `revision`, which was
   * written at `writtenAt`. Returns undefined if that never happens, or only after another write.
   */
  timeWatermarkReaches(revision: Revision, writtenAt: LogTimeMs): LogTimeMs | undefined {
    const { ageMs } = this.#rule;
    const { logTime, revision: currentRevision } = this.#state;
    // With the extra revision (invariant 6), the watermark reaches `revision` only when the next
    // revision has passed the age limit.
    const revisionToAgeOut = (revision + this.#extraRevisions) as Revision;
    if (ageMs === 0 || revisionToAgeOut > currentRevision) return undefined;
    const agingStartsAt = revisionToAgeOut === revision ? writtenAt : this.timeOf(revisionToAgeOut);
    // The rule is applied only when a period begins, and this period's check has already run.
    const firstPeriodPastLimit = Math.ceil((agingStartsAt + ageMs) / CHECK_PERIOD_MS);
    const nextPeriod = periodOf(logTime) + 1;
    const period = Math.max(firstPeriodPastLimit, nextPeriod);
    // `after` adds its arguments, and caps the sum at `LOG_TIME_MAX`.
    return after(0 as LogTimeMs, period * CHECK_PERIOD_MS);
  }

  /**
   * Called when the feature level was raised from `before`. At `RETENTION_RULES_LEVEL` the default rule
   * begins to apply. A store that already has old history gets `KEEP_ALL` instead (invariant 4).
   */
  onLevelRaised(before: number): void {
    const { revision, watermark, logTime, featureLevel } = this.#state;
    const rulesBeginNow = before < RETENTION_RULES_LEVEL && featureLevel >= RETENTION_RULES_LEVEL;
    const hasHistory = revision !== watermark;
    if (!rulesBeginNow || !hasHistory) return;
    const firstWriteTime = this.timeOf((watermark + 1) as Revision);
    if (logTime - firstWriteTime > NEW_STORE_MS_MAX) this.setRule(KEEP_ALL);
  }

  setRule({ ageMs, revisions }: RetentionRule): void {
    this.#rule = { ageMs, revisions };
    this.#save();
    this.#applyRule();
  }

  /**
   * Raises the watermark towards `wanted`, which must be an existing revision. Stops short of
   * `wanted` where needed to keep the revisions that features hold, and the last two minutes of
   * history.
   */
  compact(wanted: Revision): void {
    const { watermark, logTime } = this.#state;
    if (wanted <= watermark) return;
    const allowed = Math.min(wanted, ...this.#getHooks().heldRevisions()) as Revision;
    if (allowed <= watermark) return;
    const cutoffTime = logTime - HISTORY_AGE_MS_MIN;
    const isOldEnough = this.timeOf(allowed) <= cutoffTime;
    const newWatermark = isOldEnough ? allowed : this.#revisionAt(cutoffTime);
    if (newWatermark <= watermark) return;
    this.#oldestAt = this.timeOf(newWatermark);
    this.#state.watermark = newWatermark;
    this.#save();
  }

  /**
   * Makes `revision` both the current and the oldest revision. Nothing was written at the revisions
   * that are skipped, so none of them can be read.
   */
  jumpToRevision(revision: Revision): void {
    const { revision: currentRevision, logTime } = this.#state;
    assert(revision > currentRevision, 'the new revision must be above the current one');
    this.#state.revision = revision;
    this.#state.watermark = revision;
    this.#oldestAt = logTime;
    this.#save();
    this.#getHooks().historyDropped();
  }

  /** The number of revisions kept beyond the age limit (invariant 6). */
  get #extraRevisions(): number {
    return this.#state.featureLevel < EXTRA_REVISION_LEVEL ? 0 : 1;
  }

  #applyRule(): void {
    const { ageMs, revisions } = this.#rule;
    const { revision, logTime } = this.#state;
    // Each limit gives a wanted watermark, or 0 if the limit is off. The higher one wins.
    const byAge = ageMs === 0 ? 0 : this.#revisionAt(logTime - ageMs) - this.#extraRevisions;
    const byCount = revisions === 0 ? 0 : revision - revisions;
    this.compact(Math.max(byAge, byCount) as Revision);
  }

  /** The revision that was current at `time`, or the watermark if that is newer. */
  #revisionAt(time: number): Revision {
    let low = this.#state.watermark as number;
    let high = this.#state.revision + 1;
    // `low` is the best answer so far, and `high` is known to be too new. First narrow the range
    // with doubling steps from the watermark, because usually only a little history can be dropped.
    // Then bisect what is left.
    for (let step = 1; low + step < high; step *= 2) {
      if (this.timeOf((low + step) as Revision) > time) high = low + step;
      else low += step;
    }
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (this.timeOf(middle as Revision) > time) high = middle;
      else low = middle;
    }
    return low as Revision;
  }

  /**
   * Returns the log time of a revision above the watermark. The revision's first change (number 0)
   * names a key, whose version at that revision stores the time.
   */
  timeOf(revision: Revision): LogTimeMs {
    const from = changeKey(revision, 0);
    const [change] = this.#store.scan({ from, to: changeKey(revision, 1) });
    assert(change !== undefined, 'a revision above the watermark must have a change');
    // Build the stored key of that version: take the key of the newest one, and set its revision.
    const versionKey = newestVersionKeyOf(identityOfChange(change.value));
    setRevision(versionKey, revision);
    const record = lookUpRecord(this.#store, versionKey);
    assert(record !== undefined, 'a change must have a stored version');
    return readWrittenAt(record.head);
  }

  #save(): void {
    this.#store.put(RETENTION_KEY, STORED.encode({ rule: this.#rule, oldestAt: this.#oldestAt }));
  }
}

function periodOf(logTime: LogTimeMs): number {
  return Math.floor(logTime / CHECK_PERIOD_MS);
}
