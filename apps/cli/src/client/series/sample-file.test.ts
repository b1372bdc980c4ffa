import { UsageError } from '@kvstore/config';
import { forSeeds } from '@kvstore/testing';
import { saved, sourceOf } from '../csv/saved.test-support.ts';
import type { Source } from '../import/source.ts';
import { readAppends, type SampleOptions } from './sample-file.ts';
import { TimeZone } from './time-zone.ts';

type Options = Partial<SampleOptions>;

const ISO = '2026-12-27T12:00:00Z';
const NOON = Date.parse(ISO);
const zone = new TimeZone('Europe/Berlin');
let warnings: string[];

function appends(file: string | Source, options: Options = {}) {
  warnings = [];
  const source = typeof file === 'string' ? sourceOf(file) : file;
  return readAppends(source, 'f', {
    series: 's',
    cellsMax: 100_000,
    ...options,
    warn: (text) => warnings.push(text),
  });
}

const read = async (file: string | Source, options?: Options) =>
  (await Array.fromAsync(appends(file, options))).flatMap(({ samples }) => samples);

test('a table yields the same samples however it was saved', () =>
  forSeeds(25, async (dice) => {
    const samples = [20, 1.234, -0.5, 1e21].map((value, i) => ({ time: NOON + i, value }));
    const order = dice.pick([
      [0, 1],
      [1, 0],
      [2, 0, 1],
    ]);
    const isIso = dice.oneIn(2);
    const rows = samples.map(({ time, value }) => [
      isIso ? new Date(time).toISOString() : time,
      value,
      'Küche; a, b',
    ]);
    const table = [[dice.pick(['timestamp', 'Zeit']), 'temp °C', 'room'], ...rows];
    expect(
      await read(
        saved(
          dice,
          table.map((row) => order.map((i) => row[i]!)),
        ),
      ),
    ).toEqual(samples);
  }));

test.each([
  '\ufefftime,value\r\n2026-01-02 01:00+01:00, -1.5\r\n\r\n7,1e21\r\n',
  'TIME   VALUE\n2026-01-02T00:00:00.000Z  -1.5\n7\t1e+21',
  '2026-01-02 00:00Z,\t-1.500\n7,\t+1.e21',
  '\t2026-01-02 00:00Z\t-1.5\n7\t\t1e21\t',
])('the pairs %j are read without a warning', async (text) => {
  expect(await read(text, { unit: 'ms' })).toEqual([
    { time: 7, value: 1e21 },
    { time: Date.UTC(2026, 0, 2), value: -1.5 },
  ]);
  expect(warnings).toEqual([]);
});

test.each<[string, Options]>([
  ['2026-12-27 12:00:00+00,5', {}],
  ['2026-12-27 08:30:00.000999 -0330,5', {}],
  ['2026-12-27,5', { zone: new TimeZone('-12:00') }],
  ['Date;Time;kW\n27.12.2026;13:00;5,0', { zone }],
  ['12/27/2026 1:00 PM,5', { zone, dateOrder: 'mdy' }],
  ['"Dec 27, 2026 12:00 PM UTC",5', {}],
  ['Sun, 27 Dec 2026 13:00:00 +0100 (CET);5,0', {}],
  ['sent,n\nSun, 27 Dec 2026 07:00 EST,5', {}],
  ['Sun Dec 27 12:00:00 UTC 2026,5', {}],
  ['Sun Dec 27 2026 13:00:00 GMT+0100 (Central European Standard Time),5', {}],
  ['[27/Dec/2026:13:00:00 +0100],5', {}],
  ['2026-12-27 13:00:00 +0100 CET,5', {}],
  ['2026-12-27T13:00+01:00[Europe/Berlin],5', {}],
  [`time,sent,value\n${NOON},"Sat, 26 Dec 2026 12:00:00 GMT",5`, {}],
  [`{"rate": 1}\ntime,value\n${ISO},5`, {}],
  [`[{"at":[${NOON}],"a/b":{"c":"5"}}]`, { timeColumn: '/at/0', valueColumn: '/a~1b/c' }],
  ['1798372800,5', { unit: 's' }],
  ['1798372800000999999,5', { unit: 'ns' }],
  ['202612271300,5', { unit: 'date', zone }],
  ['46383.5,5', { unit: 'excel', zone: new TimeZone('UTC') }],
  [`time,value,hum\n${NOON},5.000,41.5`, {}],
  [`{"time":${NOON},"value":5.000}`, {}],
  [`value,time\n5,${NOON}`, {}],
  [`,time,temp\n0,${ISO},5`, {}],
  [`time,101,102\n${ISO},4,5`, { valueColumn: '102' }],
  [`4,5,${NOON}`, { timeColumn: '3', valueColumn: '2' }],
  [`1,\n2,NaN\n${ISO},5`, { skipsEmpty: true, unit: 'ms' }],
  [`1,2\n${ISO};5,000`, { skipLines: 1, decimal: 'comma' }],
  ['Date,Day,Time,kg\n2026-12-27,Sun,13:00,5', { zone, valueColumn: 'kg' }],
  ['Time,Date,value\n13:00,2026-12-27,5', { zone }],
  ['date,time,value\n2026-12-27,1 p.m.,5', { zone }],
  ['date,time,half,value\n2026-12-27,1:00,PM,5', { zone }],
  ['time,half,value\n2026-12-27 1:00,PM,5', { zone }],
  ['time,shift,value\n2026-12-27 13:00,PM,5', { zone }],
  ['at,on,tz,value\n14:00,2026-12-27,+02:00,5', { timeColumn: 'on,at,tz' }],
  [`| time | kg |\n|---|---|\n| ${ISO} | 5 |`, {}],
  ['20261227,1300,5', { unit: 'date', zone, timeColumn: '1,2' }],
  ['20261227,13:00,5', { unit: 'date', zone, timeColumn: '1,2' }],
])('%j is read as the value 5 at noon', async (text, options) => {
  expect(await read(text, options)).toEqual([{ time: NOON, value: 5 }]);
});

test.each<[string, string | RegExp, Options]>([
  ['', 'f has no samples', {}],
  ['1,2\n3', 'f: line 2: the number of cells is 1', {}],
  ['1,2\n3,4,5', 'line 2: the number of cells is 3', {}],
  ['1,2,5', '--value-column', {}],
  [`from,until,n\n${ISO},${ISO},1`, '--time-column', {}],
  ['1,', /line 1: the value is "".*--skip-empty/, {}],
  ['1,x\n2,3', 'line 1: the value', {}],
  ['x,1\n2,3', 'line 1: the time', {}],
  ['time,value\n1,oops\nno data\n2,3', /line [23]: the/, {}],
  ['1,1e999', 'the value', {}],
  ['1;1.234', '--decimal', { unit: 'ms' }],
  ['1;1,5\n2;2.5', 'line 2: the value', { unit: 'ms' }],
  ['1,2\n3,"4\n5,6', 'line 2: a quote', {}],
  ['2026-01-02,1', '--time-zone', {}],
  ['01/02/2026,1', '--date-order', { zone }],
  ['2026-03-29 02:30,1', 'skip this time', { zone }],
  ['2026-10-25 02:30,1', 'repeat this time', { zone }],
  ['2026-02-30T00:00:00Z,1', 'the time', {}],
  ['176731200000000000,1', '--time-unit', {}],
  ['1001,1\n1002,2', '--keep-last', { unit: 'us' }],
  ['time,value\n1,1\n2,1\n1,2', 'line 4 has the same millisecond as line 2', {}],
  ['time,room,value\n1,a,1\n2,b,1', '--series-column room makes a series for each label', {}],
  ['1,-999', '--missing -999 leaves it out, and --no-missing stores the number', {}],
  ['time,temp,rssi\n1,21 °C,-60', 'add --value-column', {}],
  ['year,value\n2024,1', 'a year, a month', {}],
  ['date,value\n202611,1', 'a year, a month', {}],
  ['date,sleep,value\n2026-12-27,7:30,1', 'column 2 may be the time of day', { zone }],
  ['date,hour,value\n2026-12-27,13,1', 'column 2 looks like a part of the time', { zone }],
  ['date,value,at\n2026-12-27 00:00:00,1,13:00', '--time-column 1,3 reads it', { zone }],
  ['time,tz,value\n2026-12-27 13:00,+05:00,1', 'column 2 looks like a part', { zone }],
  ['date,time,value\n2026-12-27,,1\n2026-12-28,13:00,1', 'line 2: a part of the time', { zone }],
  [`time,value\nerror,offline\n${ISO},1`, 'line 2: the time', {}],
  [`Zeit,Wert\nNULL,NULL\n${ISO},1`, 'line 2: the time', {}],
  [`#REF!,#REF!\n${ISO},1`, 'line 1: the time', {}],
  [`time,a,value\n${ISO},1,2\ntime,value,a`, 'line 3: this header has different columns', {}],
  ['12/27/26 13:00,1', 'four digits', { zone, dateOrder: 'mdy' }],
  ['2026-02-30,1', 'no day 2026-02-30', { zone }],
  ['2026-02-03 25:00,1', 'no such time of day', { zone }],
  ['2026-02-03 13,1', 'with a colon', { zone }],
  ['2026-07-01 12:00 BST,1', 'not an offset', {}],
  ['1969-07-20T20:17Z,1', 'after 1970', {}],
  ['1,5 W\n2,5 kW', 'convert it to "W"', { valueUnit: 'W' }],
  ['1,a,5', 'no row matches', { where: [['2', 'A']] }],
  ['1,a,5\n2,,5', 'line 2: the cell of --series-column', { seriesColumns: ['2'] }],
  ['1,a,5\n2,@samples,5', 'cannot name a series', { seriesColumns: ['2'] }],
  ['{"time":1,"value":1}\n{"time":2,', 'ends in the middle', {}],
  ['{"time":1,"value":1,"value":2}', 'given twice', {}],
  ['{"samples":[{"time_ms":1,"value":1}],"revision":4}', 'jq .samples', {}],
  ['1.79837E+12,1', 'rounded', {}],
])('%j is refused before the first append', async (text, cause, options) => {
  const isSmallTime = /^(?:time,.*\n)?\d,/.test(text);
  const first = appends(text, { ...(isSmallTime && { unit: 'ms' }), ...options }).next();
  await expect(first).rejects.toThrow(cause);
  await expect(first).rejects.toBeInstanceOf(UsageError);
});

test.each([
  [998372800, 's'],
  [20261227, 'date'],
  [20261227120000, 'date'],
  [46383, 'excel'],
])('%d needs a unit, and the error names %s', async (time, unit) => {
  await expect(read(`${time},1`)).rejects.toThrow(`add --time-unit ${unit},`);
  expect(await read(`${time},1`, { unit: 'ms' })).toEqual([{ time, value: 1 }]);
});

test.each(['1798372800.25', '1798372800250', '1798372800250000', '1798372800250000000'])(
  '%s has one meaning, and needs no unit',
  async (time) => {
    expect(await read(`${time},1`)).toEqual([{ time: 1_798_372_800_250, value: 1 }]);
  },
);

test('local times just before and after a daylight saving change get the matching offset', async () => {
  const samples = await read('2026-03-29 01:59,1\n2026-03-29 03:00,1', { zone });
  expect(samples.map(({ time }) => time)).toEqual([
    Date.UTC(2026, 2, 29, 0, 59),
    Date.UTC(2026, 2, 29, 1),
  ]);
});

test('the order of the rows decides the repeated hour of each series, in both directions', () =>
  forSeeds(12, async (dice) => {
    const [timeZone, change] = dice.pick([
      ['Europe/Berlin', Date.UTC(2026, 9, 25, 1)],
      ['America/New_York', Date.UTC(2026, 10, 1, 6)],
    ] as const);
    const clock = new Intl.DateTimeFormat('sv', {
      timeZone,
      dateStyle: 'short',
      timeStyle: 'medium',
    });
    const stepMs = dice.pick([7, 15, 30, 60]) * 60_000;
    const samples = Array.from({ length: 24 }, (_, i) => ({
      time: change + (i - 12) * stepMs,
      value: i,
    }));
    const rows = samples.flatMap(({ time, value }) =>
      ['a', 'b'].map((label) => `${clock.format(time)},${label},${value}`),
    );
    if (dice.oneIn(2)) rows.reverse();
    const options = { zone: new TimeZone(timeZone), seriesColumns: ['2'] };
    expect(await read(rows.join('\n'), options)).toEqual([...samples, ...samples]);
  }));

test.each([
  '01:30 02:10 02:40 03:30',
  '02:10 02:40',
  '01:30 02:00 02:00 02:30 02:30 03:00',
  '02:30 02:00 04:00 02:15',
  '01:00 02:30 02:00 01:30',
])('the order %s does not decide the repeated hour', async (clocks) => {
  const rows = clocks.split(' ').map((clock) => `2026-10-25 ${clock},1`);
  await expect(read(rows.join('\n'), { zone })).rejects.toThrow('--repeated-hour first');
});

test('samples are split into batches at both limits of an append', async () => {
  const sizes = (count: number, stepMs: number) => {
    const lines = Array.from({ length: count }, (_, i) => `${(count - i) * stepMs},${i}`);
    return Array.fromAsync(
      appends(lines.join('\n'), { unit: 'ms' }),
      ({ samples }) => samples.length,
    );
  };
  expect(await sizes(20_001, 1)).toEqual([10_000, 10_000, 1]);
  expect(await sizes(1_001, 3_600_000)).toEqual([500, 500, 1]);
});

test.each<[string, string, Options]>([
  ['date,sleep,value\n2026-12-27,7:30,1', 'is left out', { zone, timeColumn: 'date' }],
  ['date,klo,value\n2026-12-27,13.00,1', 'read as 00:00', { zone }],
])('%j gets the warning %j', async (text, warning, options) => {
  await read(text, { ...options, valueColumn: 'value' });
  expect(warnings).toEqual([expect.stringContaining(warning)]);
});

test.each(['BST', 'ast', 'IST', 'EST', 'CEST'])(
  'the abbreviation %s is refused as a zone',
  (name) => {
    expect(() => new TimeZone(name)).toThrow('ambiguous');
  },
);
