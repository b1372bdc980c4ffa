/**
 * Three nodes with much more data than memory: random reads, a restart, and the replacement of a node under writers. Each size
 * gets a new cluster and a column of the table, which shows what grows faster than the data.
 */
import { statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { DataSet } from './large/data-set.ts';
import { LimitedCluster } from './large/limited-cluster.ts';
import { type Figures, measure, PHASES } from './large/phases.ts';
import { parseOptions, positiveInteger, UsageError } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { THIS_CHECKOUT } from './systems/checkout.ts';
import { Teardown } from './teardown.ts';

const MB = 1e6;
const MIB = 1024 * 1024;
/** The disk space of a revision, excluding its value. */
const REVISION_BYTES = 150;

type Options = ReturnType<typeof optionsOf>;

interface Result {
  readonly mb: number;
  readonly phases: Readonly<Record<string, Figures>>;
}

export async function benchLarge(args: readonly string[]): Promise<unknown> {
  const options = optionsOf(args);
  checkSpace(Math.max(...options.sizesMB), options);
  await using teardown = new Teardown();
  const results: Result[] = [];
  for (const mb of options.sizesMB) results.push(await runSize(mb, options, teardown));
  printResults(results);
  return { benchmark: 'large', machine: machine(tmpdir()), ...options, results };
}

function optionsOf(args: readonly string[]) {
  const given = parseOptions(args, {
    mb: { type: 'string', default: '1000,10000' },
    'value-bytes': { type: 'string', default: '16000' },
    'memory-mib': { type: 'string', default: '1024' },
    'log-lag-mib': { type: 'string', default: '1024' },
    'write-mb': { type: 'string', default: '5' },
    reads: { type: 'string', default: '30000' },
    checkout: { type: 'string', default: THIS_CHECKOUT },
  });
  return {
    sizesMB: given.mb.split(',').map((size) => positiveInteger('mb', size)),
    valueBytes: positiveInteger('value-bytes', given['value-bytes'], 5),
    memoryBytes: positiveInteger('memory-mib', given['memory-mib']) * MIB,
    logLagBytes: positiveInteger('log-lag-mib', given['log-lag-mib']) * MIB,
    writeBytesPerSecond: positiveInteger('write-mb', given['write-mb']) * MB,
    reads: positiveInteger('reads', given.reads, 8),
    checkout: given.checkout,
  };
}

/** The writers that run during a replacement stop after this many bytes, so that the disk cannot fill up. */
function overwrittenBytesMax(mb: number): number {
  return Math.max(1_000, mb / 4) * MB;
}

function checkSpace(mb: number, { valueBytes, logLagBytes }: Options): void {
  const dataBytes = (mb * MB + overwrittenBytesMax(mb)) * (1 + REVISION_BYTES / valueBytes);
  // Compactions copy the values that are too small for value files.
  const headroom = valueBytes < 1024 ? 1.5 : 1.1;
  const needed = 3 * (dataBytes * headroom + logLagBytes);
  const { bavail, bsize } = statfsSync(tmpdir());
  if (bavail * bsize >= needed) return;
  throw new UsageError(
    `--mb ${mb} needs ${cell(needed / 1e9, 1)} GB, but ${tmpdir()} has ${cell((bavail * bsize) / 1e9, 1)} GB free. ` +
      'Choose a smaller size, or another disk with TMPDIR.',
  );
}

async function runSize(mb: number, options: Options, teardown: Teardown): Promise<Result> {
  const { checkout, memoryBytes, valueBytes, logLagBytes } = options;
  const variables = {
    KVSTORE_LOG_LAG_LIMIT: String(logLagBytes),
    // Small sizes use less than the default. Otherwise the new node would replay the log instead of
    // fetching a snapshot.
    KVSTORE_LOG_RESERVE: String(Math.min(256 * MIB, logLagBytes, (mb * MB) / 4)),
  };
  const cluster = new LimitedCluster({ checkout, memoryBytes, variables }, teardown);
  await cluster.start();
  const run = {
    cluster,
    data: new DataSet(Math.ceil((mb * MB) / valueBytes), valueBytes),
    reads: options.reads,
    writers: {
      count: Math.floor(overwrittenBytesMax(mb) / valueBytes),
      bytesPerSecond: options.writeBytesPerSecond,
    },
  };
  const phases: Record<string, Figures> = {};
  for (const [name, phase] of Object.entries(PHASES)) {
    phases[name] = await measure(run, phase);
    progress(`${mb} MB, ${name}: ${JSON.stringify(phases[name])}`);
  }
  await cluster.destroy();
  return { mb, phases };
}

function printResults(results: readonly Result[]): void {
  for (const [phase, figures] of Object.entries(results[0]?.phases ?? {})) {
    printTable(
      [phase, ...results.map(({ mb }) => `${mb} MB`)],
      Object.keys(figures).map((name) => [
        name,
        ...results.map(({ phases }) => String(phases[phase]?.[name])),
      ]),
    );
  }
}
