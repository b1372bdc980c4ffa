/**
 * Compares the storage engine with LevelDB and, for information, LMDB. Each store gets the same
 * data and its own process, and the order is reversed in every round. See `engine/program.ts` for
 * what is done, and `engine/stores.ts` for how each store is used.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { DataSet } from './engine/data-set.ts';
import { type EngineFigures, MEASURES, ratioOf, verdict } from './engine/figures.ts';
import { engineOptions } from './engine/options.ts';
import type { Plan } from './engine/program.ts';
import { type StoreName, STORES } from './engine/stores.ts';
import { median, round } from './measure/statistics.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress, warn } from './report/table.ts';
import { Teardown } from './teardown.ts';

const PROGRAM = join(import.meta.dirname, 'engine/program.ts');

type Runs = ReadonlyMap<StoreName, readonly EngineFigures[]>;

export async function benchEngine(args: readonly string[]): Promise<unknown> {
  const { data, rounds, systems, passes } = engineOptions(args);
  const teardown = new Teardown();
  try {
    const runs = new Map<StoreName, EngineFigures[]>(systems.map((system) => [system, []]));
    for (let at = 0; at < rounds; at++) {
      for (const system of at % 2 === 0 ? systems : systems.toReversed()) {
        progress(`round ${at + 1} of ${rounds}: ${system}`);
        const directory = teardown.temporaryDirectory();
        runs.get(system)?.push(await run({ system, directory, data, passes }, teardown));
        rmSync(directory, { recursive: true });
      }
    }
    const compression = round(new DataSet(data).compression, 1);
    print(runs, compression);
    const on = machine(teardown.temporaryDirectory());
    return {
      benchmark: 'engine',
      machine: on,
      ...data,
      compression,
      runs: Object.fromEntries(runs),
    };
  } finally {
    await teardown.run();
  }
}

async function run(plan: Plan, teardown: Teardown): Promise<EngineFigures> {
  const child = spawn(process.execPath, [...process.execArgv, PROGRAM, JSON.stringify(plan)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  teardown.add(() => void child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0) throw new Error(`${plan.system} ended with ${code}`);
  return JSON.parse(output.trimEnd().split('\n').at(-1) ?? '') as EngineFigures;
}

function print(runs: Runs, compression: number): void {
  const ours = runs.get('kvstore') ?? [];
  const leveldb = runs.get('leveldb') ?? [];
  printTable(
    ['µs, if nothing else is said', ...runs.keys(), 'leveldb / kvstore', 'target'],
    MEASURES.map((measure) => {
      const { name, of, decimals } = measure;
      const ratio = ratioOf(measure, ours, leveldb);
      return [
        name,
        ...[...runs.values()].map((figures) => cell(median(figures.map(of)), decimals)),
        cell(ratio, 2),
        verdict(measure, median(ours.map(of)), ratio),
      ];
    }),
  );
  progress(`entries compress ${compression} times (zstd 1, blocks of 16 KiB)`);
  for (const [system, figures] of runs) {
    progress(`${system}: ${STORES[system].durability}`);
    if (figures.some(({ isSettled }) => !isSettled)) warn(`${system}: its files went on growing`);
  }
  const [first] = [...runs.values()].flat();
  progress(
    `page cache emptied by ${first?.cold}; ${first?.baseMB} MB are the process without a store`,
  );
}
