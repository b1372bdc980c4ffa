/** Commands for time series. */
import {
  type AppendOptions,
  millisecondsOf,
  type Sample,
  type SeriesReadOptions,
} from '@kvstore/client';
import { type Arguments, UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import type { ClientCommand } from '../client-command.ts';
import { causeOf } from '../import/checks.ts';
import { appendsOf, readSamples, sampleTime, sampleValue } from '../samples.ts';
import { durationOf, secondsOf } from '../session.ts';

const TIMES = 'A time is milliseconds since 1970, or ISO 8601 with a zone: 2026-12-27T12:00:00Z.';
const RETENTION = {
  value: 'DURATION',
  text: 'how long they are kept, from now on; else they do not expire',
};

const append: ClientCommand = {
  name: 'series append',
  usage: 'NAME VALUE',
  operations: ['SeriesAppend'],
  summary: 'Appends a sample to a time series',
  details: TIMES,
  options: { time: { value: 'TIME', text: 'of the sample, else now' }, retention: RETENTION },
  async run({ kv, output }, given) {
    const [name = '', value = ''] = given.words;
    const time = timeIn(given, 'time') ?? Date.now();
    const sample = { time, value: sampleValue(value, 'VALUE') };
    await output.document(await kv.series(name).append([sample], retentionIn(given)));
  },
};

const importFile: ClientCommand = {
  name: 'series import',
  usage: 'NAME FILE',
  operations: [],
  summary: 'Appends the samples of a file to a time series',
  details: `FILE, or - for standard input, has a line TIME,VALUE for each sample, and at most 16 MiB. All of it is checked first. ${TIMES}`,
  options: { retention: RETENTION },
  async run({ kv, output }, given) {
    const [name = '', file = ''] = given.words;
    const [series, options] = [kv.series(name), retentionIn(given)];
    let done = { samples: 0, revision: 0 };
    for (const samples of appendsOf(await readSamples(file))) {
      const { revision } = await series.append(samples, options).catch((error: Error) => {
        if (done.samples === 0) throw error;
        throw new CommandError(
          `only the earliest ${done.samples} samples were appended, and it is safe to run the command again: ${causeOf(error)}`,
        );
      });
      done = { samples: done.samples + samples.length, revision };
    }
    await output.document(done);
  },
};

const get: ClientCommand = {
  name: 'series get',
  usage: 'NAME',
  operations: ['SeriesGet'],
  summary: 'Prints the samples of a time series, or buckets of them',
  details: TIMES,
  options: {
    from: { value: 'TIME', text: 'from this time on' },
    to: { value: 'TIME', text: 'before this time' },
    since: { value: 'DURATION', text: 'from this long ago on', excludes: ['from'] },
    step: { value: 'DURATION', text: 'the length of a bucket' },
    aggregate: {
      value: 'NAME',
      text: 'of a bucket: avg (default), min, max, sum, count, first or last',
    },
    revision: { value: 'N', text: 'as of this revision' },
  },
  async run({ kv, output }, given) {
    const [since, step] = [given.text('since'), given.text('step')];
    const start = since && Math.max(0, Date.now() - millisecondsOf(durationOf(since)));
    const options = {
      ...{ from: start ?? timeIn(given, 'from'), to: timeIn(given, 'to') },
      ...{ step: step && durationOf(step), aggregate: given.text('aggregate') },
      revision: given.number('revision', 1),
    };
    const samples = kv.series(given.words[0] ?? '').read(options as SeriesReadOptions);
    await output.stream(samples, ({ time, value }: Sample) => ({
      time: new Date(time).toISOString(),
      value,
    }));
  },
};

const list: ClientCommand = {
  name: 'series list',
  usage: '[PREFIX]',
  operations: [],
  summary: 'Lists the names of time series',
  emptyWords: () => ['PREFIX'],
  async run({ kv, output }, { words: [prefix = ''] }) {
    const names = kv.seriesNames(prefix);
    await (output.isJson ? output.stream(names, (name) => ({ name })) : output.keys(names, '\n'));
  },
};

const remove: ClientCommand = {
  name: 'series delete',
  usage: 'NAME',
  operations: [],
  summary: 'Deletes all samples of a time series',
  async run({ kv, output }, { words: [name = ''] }) {
    await output.document({ existed: await kv.series(name).delete() });
  },
};

export const seriesCommands: readonly ClientCommand[] = [append, importFile, get, list, remove];

function timeIn(given: Arguments, option: string): number | undefined {
  const text = given.text(option);
  return text === undefined ? undefined : sampleTime(text, `--${option}`);
}

function retentionIn(given: Arguments): AppendOptions {
  const text = given.text('retention');
  if (text === undefined) return {};
  const retention = secondsOf(text, '--retention');
  if (retention === 0)
    throw new UsageError('--retention is at least 1s: leave it out to keep samples');
  return { retention };
}
