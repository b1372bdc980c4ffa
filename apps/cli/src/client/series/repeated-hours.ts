/**
 * When summer time ends, an hour of local times occurs twice. This file uses the order of the rows
 * to tell which occurrence a row belongs to. In chronological rows, the time jumps back once within
 * that hour: rows before the jump belong to the first occurrence, and the others to the second. For
 * example, in 02:00, 02:30, 02:00, 02:30, the jump is at the third row.
 *
 * A file may also be in descending order, as in 02:30, 02:00, 02:30, 02:00. The jump then goes
 * forward, and the rows before it belong to the second occurrence. The rows just before and after
 * the hour show which order the file has.
 *
 * Invariant: an hour is resolved only if its rows are consecutive within their series, and have
 * exactly one jump.
 */
import type { Instants } from './times.ts';

const DAY_MS = 86_400_000;
/** The maximum number of repeated hours tracked. Further hours stay ambiguous. */
const HOURS_MAX = 200_000;

export class RepeatedHours {
  readonly #hours = new Map<string, Hour>();
  /** The previous row of each series. */
  readonly #previous = new Map<
    string,
    { readonly time: number; readonly hour: Hour | undefined }
  >();

  /**
   * Records a row. All rows must be recorded before `instantOf` is called. `position` is the row's
   * index. `time` and `second` are the two instants that the row's local time may mean; `second` is
   * undefined outside a repeated hour.
   */
  recordRow(series: string, [time, second]: Instants, position: number): void {
    const hour = second === undefined ? undefined : this.#hourOf(series, time);
    const previous = this.#previous.get(series);
    this.#previous.set(series, { time, hour });
    // The direction from the previous row: 1 is forward in time, and -1 is back.
    const step = previous === undefined ? 0 : Math.sign(time - previous.time);
    if (hour === previous?.hour) {
      hour?.recordInnerStep(step, position);
    } else {
      previous?.hour?.recordBoundaryStep(step);
      hour?.enter(step);
    }
  }

  /** The instant of a row in a repeated hour. Undefined if the row order does not resolve it. */
  instantOf(series: string, [first, second]: Instants, position: number): number | undefined {
    const isSecond = this.#hours.get(keyOf(series, first))?.isSecondOccurrence(position);
    if (isSecond === undefined) return undefined;
    return isSecond ? second : first;
  }

  #hourOf(series: string, time: number): Hour | undefined {
    const key = keyOf(series, time);
    if (!this.#hours.has(key) && this.#hours.size < HOURS_MAX) this.#hours.set(key, new Hour());
    return this.#hours.get(key);
  }
}

/** A day has at most one repeated hour, so the day identifies the hour. */
function keyOf(series: string, time: number): string {
  return `${Math.floor(time / DAY_MS)} ${series}`;
}

/**
 * The rows of one series in one repeated hour. A step is the sign of the time difference from the
 * previous row.
 */
class Hour {
  #timesEntered = 0;
  #mayAscend = true;
  #mayDescend = true;
  /**
   * For each direction of a step within the hour: how often it occurred, and the row position of
   * its last occurrence.
   */
  readonly #stepsBack = { count: 0, position: 0 };
  readonly #stepsForward = { count: 0, position: 0 };
  readonly #stepsEqual = { count: 0, position: 0 };

  enter(step: number): void {
    this.#timesEntered += 1;
    this.recordBoundaryStep(step);
  }

  /**
   * Records a step into or out of the hour. That step shows the order of the file: a step forward
   * rules out descending order, and a step back rules out ascending order.
   */
  recordBoundaryStep(step: number): void {
    this.#mayAscend &&= step >= 0;
    this.#mayDescend &&= step <= 0;
  }

  recordInnerStep(step: number, position: number): void {
    let steps = this.#stepsForward;
    if (step < 0) steps = this.#stepsBack;
    else if (step === 0) steps = this.#stepsEqual;
    steps.count += 1;
    steps.position = position;
  }

  /**
   * Whether the row belongs to the second occurrence of the hour. Undefined if the order of the
   * rows does not tell.
   */
  isSecondOccurrence(position: number): boolean | undefined {
    const areRowsScattered = this.#timesEntered > 1;
    if (areRowsScattered) return undefined;
    // With one sample per hour, the jump shows as two equal times: 02:00, 02:00.
    const isHourly = this.#stepsBack.count + this.#stepsForward.count === 0;
    const jumpsIfAscending = isHourly ? this.#stepsEqual : this.#stepsBack;
    const jumpsIfDescending = isHourly ? this.#stepsEqual : this.#stepsForward;
    if (this.#mayAscend && jumpsIfAscending.count === 1)
      return position >= jumpsIfAscending.position;
    // A single step back could also be the jump of an ascending file. So if the surrounding rows
    // allow both orders, at least two steps back are required.
    const isDescending = this.#mayDescend && (!this.#mayAscend || this.#stepsBack.count > 1);
    if (isDescending && jumpsIfDescending.count === 1) return position < jumpsIfDescending.position;
    return undefined;
  }
}
