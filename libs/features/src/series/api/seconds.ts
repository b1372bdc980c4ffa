/**
 * Refuses times that were meant as seconds. As milliseconds they fall into early 1970, where real
 * samples are whole minutes: those are accepted with a warning.
 */
import { refuse } from '@kvstore/contract';

const MINUTE_MS = 60_000;

/** Returns a warning about the first doubtful time. Throws `FailureException`. */
export function checkForSeconds(times: readonly number[]): string | undefined {
  const doubtful = times.filter(looksLikeSeconds);
  const slip = doubtful.find((time) => time % MINUTE_MS !== 0);
  if (slip !== undefined) refuse(doubtAbout(slip));
  return doubtful[0] === undefined ? undefined : doubtAbout(doubtful[0]);
}

/** Read as Unix seconds, these numbers fall in the years 2001 to 2096. */
function looksLikeSeconds(time: number): boolean {
  return time >= 1e9 && time < 4e9;
}

function doubtAbout(time: number): string {
  return `The time ${time} is read as milliseconds, which is ${new Date(time).toISOString()}. If it is seconds, multiply it by 1000.`;
}
