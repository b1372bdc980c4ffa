/** Keeps the storages informed of the work that this process does without a client (ADR 53). */
import { type OwnWork, WORK_REPORT_MS_MAX } from '@kvstore/contract';
import type { Timer, Timers } from '@kvstore/std';

const POLL_MS = 1_000;
/** An unchanged report is repeated early enough to survive the loss of one. */
const REPEAT_POLLS = WORK_REPORT_MS_MAX / POLL_MS / 3;
const NONE = '[]';

/** `send` must not reject. Nothing is sent while there is no work. */
export function reportWork(
  timers: Timers,
  currentWork: () => readonly OwnWork[],
  send: (work: readonly OwnWork[]) => void,
): Timer {
  let sent = NONE;
  let polls = 0;
  return timers.every(POLL_MS, () => {
    const work = currentWork();
    const text = JSON.stringify(work);
    const isRepeatDue = text !== NONE && ++polls % REPEAT_POLLS === 0;
    if (text !== sent || isRepeatDue) send(work);
    sent = text;
  });
}
