/** Commands for time series. */
import {
  type AppendOptions,
  millisecondsOf,
  type Sample,
  type SeriesReadOptions,
} from '@kvstore/client';
import { type Arguments, UsageError } from '@kvstore/config';
import { plural } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { toJsonNumber } from '../csv/numbers.ts';
import { choiceOf, CSV_OPTIONS, csvOptionsOf } from '../csv/options.ts';
import { SHOWN_MAX } from '../import/dry-run.ts';
import { checkFileName, formatByName } from '../import/file-name.ts';
import { withSource } from '../import/source.ts';
import { quoted } from '../quoted.ts';
import type { Output, Row } from '../output.ts';
import { causeOf, failAfter, isUnknownOutcome } from '../partial-failure.ts';
import { withinRateLimit } from '../rate-limit.ts';
import { type Append, readAppends, type SampleOptions } from '../series/sample-file.ts';
import { TimeZone } from '../series/time-zone.ts';
import {
  DATE_ORDERS,
  OCCURRENCES,
  TIME_UNITS,
  type TimeOptions,
  TimeReader,
} from '../series/times.ts';
import { READ_POINT_OPTIONS, readPointOf } from '../read-point.ts';
import { CONSISTENCY_OPTION, durationOf, secondsOf } from '../session.ts';

const TIME_HELP =
  'A time is milliseconds since 1970, or ISO 8601 with a zone: 2026-12-27T12:00:00Z.';
const RETENTION_OPTION = {
  value: 'DURATION',
  text: 'how long the samples are kept, counted from now; default: forever',
};
const RANGE_OPTIONS = {
  from: { value: 'TIME', text: 'from this time on' },
  to: { value: 'TIME', text: 'before this time' },
};
const TIME_OPTIONS = {
  'time-unit': {
    value: 'UNIT',
    text: 'unit of numeric times: s, ms (default), us, ns, date (20261227) or excel',
  },
  'time-zone': {
    value: 'ZONE',
    text: 'zone for times that have none: UTC, Europe/Berlin or +01:00',
  },
  'date-order': {
    value: 'ORDER',
    text: 'order of day and month in dates such as 01/02/2026: dmy or mdy',
  },
  'repeated-hour': {
    value: 'WHICH',
    text: 'how to read a local time that occurs twice: first (summer time) or second',
  },
};

const append: ClientCommand = {
  name: 'series append',
  usage: 'NAME VALUE',
  operations: ['SeriesAppend'],
  summary: 'Appends a sample to a time series',
  details: TIME_HELP,
  options: {
    time: { value: 'TIME', text: 'time of the sample; default: now' },
    retention: RETENTION_OPTION,
    ...TIME_OPTIONS,
  },
  async run({ kv, output }, args) {
    const [name = '', value = ''] = args.words;
    const [time] = parseTimes(args, ['time']);
    const sample = { value: sampleValue(value), ...(time && { time }) };
    await output.printDocument(await kv.series(name).append([sample], parseRetention(args)));
  },
};

const importFile: ClientCommand = {
  name: 'series import',
  usage: 'NAME FILE',
  operations: [],
  summary: 'Appends the samples of a file to a time series',
  details: `FILE, or - for standard input, is CSV with a column of times and a column of values, or JSON records such as those of series get -o json. The separator, decimal mark, encoding and header of CSV are detected. The whole file is checked first. ${TIME_HELP}`,
  options: {
    retention: RETENTION_OPTION,
    'dry-run': {
      text: 'checks the file and shows its first samples, without contacting the store',
    },
    'time-column': {
      value: 'COLUMN',
      text: 'name or position of the time column, or of several: DATE,TIME',
    },
    'value-column': { value: 'COLUMN', text: 'name or position of the value column' },
    'series-column': {
      value: 'A,B',
      text: 'appends each row to the series NAME/LABEL, with labels from these columns',
    },
    where: {
      value: 'COLUMN=TEXT',
      text: 'imports only the rows where COLUMN equals TEXT',
      isRepeatable: true,
    },
    'ignore-labels': { text: 'confirms that rows with different labels belong to one series' },
    unit: { value: 'TEXT', text: 'unit to strip from the values, such as °C' },
    missing: {
      value: 'TEXT',
      text: 'leaves out rows with this value, such as unavailable',
      isRepeatable: true,
    },
    'no-missing': { text: 'confirms that numbers such as -999 are values' },
    'skip-empty': { text: 'leaves out rows whose value is empty, NaN, NULL or N/A' },
    'keep-last': { text: 'if rows have the same millisecond, keeps the last one' },
    ...TIME_OPTIONS,
    ...CSV_OPTIONS,
  },
  async run({ kv, output }, args) {
    const [, file = ''] = args.words;
    const retention = parseRetention(args);
    const options = sampleOptionsOf(args);
    const fileName = file === '-' ? 'standard input' : file;
    // A data logger may write its settings as JSON above a table.
    if (formatByName(file) !== 'CSV') await checkFileName(file, 'CSV');
    if (args.has('dry-run')) {
      return withSource(file, (source) =>
        showDryRun(readAppends(source, fileName, options), output),
      );
    }
    let imported = { samples: 0, revision: 0 };
    await withSource(file, async (source) => {
      for await (const { series, samples: parsedSamples } of readAppends(
        source,
        fileName,
        options,
      )) {
        // The client warns about numeric times that look like seconds. The file reader has already
        // settled their unit, so pass `Date` objects.
        const samples = parsedSamples.map(({ time, value }) => ({ time: new Date(time), value }));
        const { revision } = await withinRateLimit(() =>
          kv.series(series).append(samples, retention),
        );
        imported = { samples: imported.samples + samples.length, revision };
      }
    }).catch((error: unknown) => {
      if (imported.samples === 0) throw error;
      const done = `${plural(imported.samples, 'sample was', 'samples were')} appended, and it is safe to run the command again`;
      if (isUnknownOutcome(error)) failAfter(`at least ${done}`, error);
      throw new CommandError(`only ${done}: ${causeOf(error)}`);
    });
    await output.printDocument(imported);
  },
};

const get: ClientCommand = {
  name: 'series get',
  usage: 'NAME',
  operations: ['SeriesGet'],
  summary: 'Prints the samples of a time series, or buckets of them',
  details: TIME_HELP,
  options: {
    ...RANGE_OPTIONS,
    since: { value: 'DURATION', text: 'starts this long before now', excludes: ['from'] },
    step: { value: 'DURATION', text: 'the length of a bucket' },
    aggregate: {
      value: 'NAME',
      text: 'function for each bucket: avg (default), min, max, sum, count, first or last',
    },
    ...READ_POINT_OPTIONS,
    reverse: { text: 'newest first' },
    limit: { value: 'N', text: 'maximum number of samples or buckets' },
    ...TIME_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  async run({ kv, output }, args) {
    const [since, step] = [args.text('since'), args.text('step')];
    const fromBySince = since && Math.max(0, Date.now() - millisecondsOf(durationOf(since)));
    const [from, to] = parseTimes(args, ['from', 'to']);
    const options = {
      from: fromBySince ?? from,
      to,
      step: step && `${millisecondsOf(durationOf(step))}ms`,
      aggregate: args.text('aggregate'),
      reverse: args.has('reverse'),
      limit: args.number('limit', 1),
      ...readPointOf(args),
    };
    const samples = kv.series(args.words[0] ?? '').read(options as SeriesReadOptions);
    await output.streamRows(samples, ({ time, value }: Sample) => ({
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
  wordsAllowedEmpty: () => ['PREFIX'],
  options: CONSISTENCY_OPTION,
  async run({ kv, output }, { words: [prefix = ''] }) {
    const names = kv.seriesNames(prefix);
    await (output.isJson
      ? output.streamRows(names, (name) => ({ name }))
      : output.printKeys(names, '\n'));
  },
};

const remove: ClientCommand = {
  name: 'series delete',
  usage: 'NAME',
  operations: ['SeriesDelete'],
  summary: 'Deletes all samples of a time series, or those in a range of time',
  details: TIME_HELP,
  options: { ...RANGE_OPTIONS, ...TIME_OPTIONS },
  async run({ kv, output }, args) {
    const series = kv.series(args.words[0] ?? '');
    const [from, to] = parseTimes(args, ['from', 'to']);
    if (from === undefined && to === undefined)
      await output.printDocument({ existed: await series.delete() });
    else
      await output.printDocument(
        await series.deleteRange({ ...(from && { from }), ...(to && { to }) }),
      );
  },
};

export const seriesCommands: readonly ClientCommand[] = [append, importFile, get, list, remove];

/** The dry run of `series import`: prints the first `SHOWN_MAX` samples, and counts all of them. */
async function showDryRun(appends: AsyncIterable<Append>, output: Output): Promise<void> {
  const shown: Row[] = [];
  const names = new Set<string>();
  let count = 0;
  for await (const { series, samples } of appends) {
    for (const { time, value } of samples.slice(0, SHOWN_MAX - shown.length)) {
      shown.push({ series, time: new Date(time).toISOString(), value });
    }
    names.add(series);
    count += samples.length;
  }
  await output.printRows(shown);
  notice(`dry run: nothing was written; samples to import: ${count}, in ${names.size} series`);
}

/** Parses the values of the named options as times, with undefined for an absent option. */
function parseTimes(args: Arguments, options: readonly string[]): readonly (Date | undefined)[] {
  const reader = new TimeReader(timeOptionsOf(args));
  const times = options.map((option) => {
    const text = args.text(option);
    return text === undefined ? undefined : new Date(reader.read(text, `--${option}`));
  });
  // A time option that had no effect is an error here.
  if (reader.unusedOptionWarning !== undefined) refuse(reader.unusedOptionWarning);
  if (reader.unitDoubt !== undefined) refuse(reader.unitDoubt);
  if (reader.hasTruncated) notice('times are truncated to whole milliseconds');
  return times;
}

function timeOptionsOf(args: Arguments): TimeOptions {
  const zone = args.text('time-zone');
  return {
    unit: choiceOf(args, 'time-unit', TIME_UNITS),
    zone: zone === undefined ? undefined : new TimeZone(zone),
    dateOrder: choiceOf(args, 'date-order', DATE_ORDERS),
    repeatedHour: choiceOf(args, 'repeated-hour', OCCURRENCES),
  };
}

function sampleOptionsOf(args: Arguments): SampleOptions {
  return {
    ...csvOptionsOf(args),
    ...timeOptionsOf(args),
    timeColumn: args.text('time-column'),
    valueColumn: args.text('value-column'),
    series: args.words[0] ?? '',
    seriesColumns: args.text('series-column')?.split(','),
    where: args.all('where').map(filterOf),
    ignoresLabels: args.has('ignore-labels'),
    valueUnit: args.text('unit'),
    missing: args.all('missing'),
    skipsEmpty: args.has('skip-empty'),
    hasNoMissing: args.has('no-missing'),
    keepsLast: args.has('keep-last'),
  };
}

function filterOf(text: string): readonly [column: string, cell: string] {
  const at = text.indexOf('=');
  if (at < 1) refuse(`--where must be COLUMN=TEXT, not ${quoted(text)}`);
  return [text.slice(0, at), text.slice(at + 1)];
}

/**
 * Rejects commas, because a single number does not show whether its comma is a decimal mark or a
 * thousands separator.
 */
function sampleValue(text: string): number {
  const number = text.includes(',') ? undefined : toJsonNumber(text, 'point');
  return Number(number ?? refuse(`VALUE is ${quoted(text)}: write a number such as 21.5`));
}

function refuse(message: string): never {
  throw new UsageError(message);
}

function parseRetention(args: Arguments): AppendOptions {
  const text = args.text('retention');
  if (text === undefined) return {};
  const retention = secondsOf(text, '--retention');
  if (retention === 0)
    throw new UsageError('--retention must be at least 1s: omit it to keep samples forever');
  return { retention };
}
