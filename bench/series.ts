/**
 * Appends to time series in batches over REST, on one node: samples per second, bytes per sample in
 * the files after an orderly stop, and the rate of a read in buckets. Each kind of value has a node
 * of its own. The log is counted separately: it is preallocated, and its size is bounded whatever
 * is stored.
 */
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { filesBelow } from './measure/disk-use.ts';
import { untilRest } from './measure/measurement.ts';
import { round, sum } from './measure/statistics.ts';
import { parseOptions, positiveInteger, profileDirectory } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';

const SERIES = 8;
const START_MS = Date.UTC(2026, 0, 1);

/** The value of the n-th sample of a series. There is one sample per second, up to 20 ms late. */
const VALUES: Readonly<Record<string, (n: number) => number>> = {
  'two decimals': (n) => Math.round(2_000 + 500 * Math.sin(n / 600) + 50 * Math.random()) / 100,
  'random floats': () => Math.random(),
};

interface Size {
  readonly batch: number;
  /** Batches per series. */
  readonly batches: number;
}

export async function benchSeries(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    samples: { type: 'string', default: '8000000' },
    batch: { type: 'string', default: '1000' },
    'cpu-prof': { type: 'string' },
  });
  const cpuProfiles = profileDirectory(given['cpu-prof']);
  const batch = positiveInteger('batch', given.batch);
  const batches = Math.ceil(positiveInteger('samples', given.samples, 9) / SERIES / batch);
  const teardown = new Teardown();
  try {
    const results = [];
    for (const [values, valueAt] of Object.entries(VALUES)) {
      progress(`appending ${values}`);
      const measured = await measure(teardown, { batch, batches }, valueAt, cpuProfiles);
      results.push({ values, ...measured });
    }
    printTable(
      [
        'values',
        'appended a second',
        'read a second',
        'B in keys',
        'B in storage files',
        'B in log files',
      ],
      results.map(({ values, ...figures }) => [
        values,
        ...Object.values(figures).map((it, i) => cell(it, i < 2 ? 0 : 1)),
      ]),
    );
    const samples = SERIES * batch * batches;
    return {
      benchmark: 'series',
      machine: machine(teardown.temporaryDirectory()),
      samples,
      batch,
      results,
    };
  } finally {
    await teardown.run();
  }
}

/** Throws unless all samples are read back. */
async function measure(
  teardown: Teardown,
  { batch, batches }: Size,
  valueAt: (n: number) => number,
  cpuProfiles: string | undefined,
) {
  const directory = teardown.temporaryDirectory();
  const node = await startKvstoreNode(directory, cpuProfiles, teardown);
  const kv = new KvClient((await node.endpoints()).http, { timeout: '60s' });
  const all = Array.from({ length: SERIES }, (_, i) => kv.series(`host/${i}/load`));
  const total = SERIES * batch * batches;
  const perSecond = async (work: () => Promise<unknown>): Promise<number> => {
    const start = performance.now();
    await work();
    return Math.round((1_000 * total) / (performance.now() - start));
  };
  const sampleAt = (n: number) => ({
    time: START_MS + 1_000 * n + Math.floor(20 * Math.random()),
    value: valueAt(n),
  });
  const appended = await perSecond(() =>
    Promise.all(
      all.map(async (series) => {
        for (let n = 0; n < batch * batches; n += batch) {
          await series.append(
            Array.from({ length: batch }, (_, i) => sampleAt(n + i)),
            { retention: '30d' },
          );
        }
      }),
    ),
  );
  await untilRest(node, 0);
  let counted = 0;
  const read = await perSecond(async () => {
    for (const series of all) {
      for await (const { value } of series.read({ step: '1h', aggregate: 'count' }))
        counted += value;
    }
  });
  if (counted !== total) throw new Error(`${counted} of ${total} samples were read`);
  const { bytes } = await kv.usage();
  await node.stop();
  const files = filesBelow(join(directory, 'data'));
  const inFiles = (part: string): number =>
    round(
      sum(files.filter(({ path }) => path.includes(`/${part}/`)).map((it) => it.bytes)) / total,
      2,
    );
  return {
    appendedPerSecond: appended,
    readPerSecond: read,
    keyBytes: round(bytes / total, 2),
    storageBytes: inFiles('storage'),
    logBytes: inFiles('consensus'),
  };
}
