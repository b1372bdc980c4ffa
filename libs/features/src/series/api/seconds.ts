/** Warnings about times that were probably meant as seconds. They are valid milliseconds too, so they are not refused. */
import type { Sample } from './block.ts';
import type { RangeFields } from './time-range.ts';

export function samplesWarning(samples: readonly Sample[]): string | undefined {
  const sample = samples.find(({ time_ms: time }) => looksLikeSeconds(time));
  return sample && warningAbout(sample.time_ms);
}

export function rangeWarning({ from, to }: RangeFields): string | undefined {
  const time = [from, to].map(Number).find(looksLikeSeconds);
  return time === undefined ? undefined : warningAbout(time);
}

/** Read as Unix seconds, these numbers fall in the years 2001 to 2096. */
function looksLikeSeconds(time: number): boolean {
  return time >= 1e9 && time < 4e9;
}

function warningAbout(time: number): string {
  return `The time ${time} is read as milliseconds, which is ${new Date(time).toISOString()}. If it is seconds, multiply it by 1000.`;
}
