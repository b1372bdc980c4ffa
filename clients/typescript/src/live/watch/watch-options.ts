/** The options of `kv.watch`. */
import {
  checkBoolean,
  checkCount,
  checkFunction,
  checkOptions,
  invalid,
  type Rules,
} from '../../model/checks.ts';
import { checkSignal } from '../../model/options.ts';
import { checkReadTime, type ReadTime } from '../../model/read-time.ts';
import { LIVE_QUERY_RULES, type LiveQueryOptions } from './live-query.ts';

export interface WatchOptions extends LiveQueryOptions {
  /**
   * Delivers the existing entries first, as puts, and then the changes. After an outage longer than
   * the history retention, the watch reports the current entries and the deleted keys: intermediate
   * states are missed, but never the latest one.
   */
  readonly current?: boolean;
  /**
   * Delivers the changes after this revision. 0 means all retained history. By default, the watch
   * starts from now. With `current`, the changes come in place of the existing entries, unless the
   * revision is 0 or history lacks them.
   */
  readonly fromRevision?: number;
  /** Delivers the changes after this time. Excludes `fromRevision` and `current`. */
  readonly time?: ReadTime;
  /**
   * With `current`: called and awaited before the watch delivers all existing entries. Drop the
   * keys that you have from an earlier watch, because those that are gone get no delete.
   */
  readonly onReset?: () => unknown;
  /** Includes the previous entry in each event. */
  readonly previous?: boolean;
  /** Ends the watch, and its loop before the next event. */
  readonly signal?: AbortSignal;
  /**
   * Values above 320 KiB are not read: `entry.size` says how large they are, and `entry.stream()`
   * reads them.
   */
  readonly omitLarge?: boolean;
}

const RULES: Rules = {
  ...LIVE_QUERY_RULES,
  current: checkBoolean,
  fromRevision: checkCount,
  time: checkReadTime,
  onReset: checkFunction,
  previous: checkBoolean,
  signal: checkSignal,
  omitLarge: checkBoolean,
};

export function checkWatchOptions(options: WatchOptions): void {
  checkOptions(options, RULES);
  if (options.onReset !== undefined && options.current !== true)
    throw invalid('onReset needs the option current');
  const hasOtherStart = options.fromRevision !== undefined || options.current === true;
  if (options.time !== undefined && hasOtherStart)
    throw invalid('time cannot be combined with fromRevision or current: pass only one start');
}
