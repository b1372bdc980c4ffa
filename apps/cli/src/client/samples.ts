/** Samples as people write them: on a command line, or as lines `TIME,VALUE` of a file. Throws `UsageError`. */
import type { Sample } from '@kvstore/client';
import { parseTime, UsageError } from '@kvstore/config';
import { Limits } from '@kvstore/contract';
import { DecodeError, decodeText } from '@kvstore/std';
import { readValue } from './values.ts';

const HOUR_MS = 3_600_000;
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const HEADER = /^time[,\s]+value$/i;
const BELOW_A_MILLISECOND = /\.\d{3}0*[1-9]/;

export function sampleTime(text: string, what: string): number {
  if (BELOW_A_MILLISECOND.test(text)) throw invalid(what, text, 'whole milliseconds');
  const time = /^\d+$/.test(text) ? Number(text) : (parseTime(text) ?? NaN);
  if (time > 0 && time < Limits.seriesTimeEndMs) return time;
  throw invalid(
    what,
    text,
    'milliseconds since 1970, above 0, or a time such as 2026-12-27T12:00:00Z',
  );
}

export function sampleValue(text: string, what: string): number {
  if (DECIMAL.test(text) && Number.isFinite(Number(text))) return Number(text);
  throw invalid(what, text, 'a number such as 21.5');
}

/** `-` is standard input. Throws `CommandError` if it cannot be read, or is too large. */
export async function readSamples(file: string): Promise<readonly Sample[]> {
  const [word, what] =
    file === '-' ? [file, 'standard input'] : [`@${file.replace(/^@/, './@')}`, file];
  const remedy = 'import the samples in parts. `series get` prints a part with --from and --to';
  return samplesIn((await readValue(word, what, remedy)) as Uint8Array, what);
}

/** A comma or else the last space ends the time, so what `series get` prints can be read. */
export function samplesIn(bytes: Uint8Array, file: string): readonly Sample[] {
  const samples = textOf(bytes, file)
    .split(/\r\n|\r|\n/)
    .flatMap((whole, i) => {
      const line = whole.trim().replaceAll('\t', ' ');
      if (line === '' || (i === 0 && HEADER.test(line))) return [];
      const at = line.includes(',') ? line.indexOf(',') : line.lastIndexOf(' ');
      const place = `${file}: line ${i + 1}`;
      if (at < 0) throw invalid(place, line, 'TIME,VALUE');
      return {
        time: sampleTime(line.slice(0, at).trim(), `${place}: the time`),
        value: sampleValue(line.slice(at + 1).trim(), `${place}: the value`),
      };
    });
  if (samples.length === 0) throw new UsageError(`${file} has no samples`);
  return samples;
}

/** In order of time, cut at the limits of an append. Samples with the same time keep their order. */
export function* appendsOf(samples: readonly Sample[]): Generator<readonly Sample[], void> {
  let [part, hours] = [[] as Sample[], new Set<number>()];
  for (const sample of samples.toSorted((a, b) => a.time - b.time)) {
    const hour = Math.floor(sample.time / HOUR_MS);
    if (part.length === Limits.seriesSamplesMax || hours.add(hour).size > Limits.seriesHoursMax) {
      yield part;
      [part, hours] = [[], new Set([hour])];
    }
    part.push(sample);
  }
  yield part;
}

function textOf(bytes: Uint8Array, file: string): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    throw error instanceof DecodeError ? new UsageError(`${file}: ${error.message}`) : error;
  }
}

function invalid(what: string, text: string, form: string): UsageError {
  return new UsageError(`${what} is ${JSON.stringify(text.slice(0, 64))}: write ${form}`);
}
