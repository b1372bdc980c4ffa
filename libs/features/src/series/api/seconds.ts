/**
 * Refuses times that were meant as seconds. As milliseconds they fall into early 1970, where real
 * samples are whole minutes: those are accepted with a warning, except as the bound of a delete.
 */
import { refuseField } from '@kvstore/service';

const MINUTE_MS = 60_000;

/** Returns a warning about the first doubtful time. Throws `FailureException`. */
export function checkForSeconds(times: readonly number[]): string | undefined {
  const doubtful = times.filter(looksLikeSeconds);
  refuseSeconds(doubtful.filter((time) => time % MINUTE_MS !== 0));
  return doubtful[0] === undefined ? undefined : doubtAbout(doubtful[0]);
}

/** Throws `FailureException`. */
export function refuseSeconds(times: readonly number[]): void {
  const time = times.find(looksLikeSeconds);
  if (time !== undefined) refuseField(doubtAbout(time));
}

/** Read as Unix seconds, these numbers fall in the years 2001 to 2096. */
function looksLikeSeconds(time: number): boolean {
  return time >= 1e9 && time < 4e9;
}

function doubtAbout(time: number): string {
  return `The time ${time} is read as milliseconds, which is ${new Date(time).toISOString()}. If it is seconds, multiply it by 1000.`;
}
