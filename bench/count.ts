/**
 * How long one node takes to count `--keys` keys, compared with one etcd member, over REST. Each
 * round starts at a different key, so that a store cannot answer from a cached total.
 */
import { restSender } from './load/calls.ts';
import { putKeys } from './load/prefill.ts';
import { untilRest } from './measure/measurement.ts';
import { proportionalMemory } from './measure/process-usage.ts';
import { median, round, sum } from './measure/statistics.ts';
import { parseOptions, positiveInteger, UsageError } from './options.ts';
import { machine } from './report/machine.ts';
import { ratioOf } from './report/pair-summary.ts';
import { cell, printTable, progress, ratioCell, warn } from './report/table.ts';
import { findEtcd, singleEtcdSystem } from './systems/etcd.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const KEY_DIGITS = 8;

export async function benchCount(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    keys: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '5' },
  });
  const keys = positiveInteger('keys', given.keys, KEY_DIGITS);
  const rounds = positiveInteger('rounds', given.rounds);
  if (rounds > keys) throw new UsageError('--rounds must not be above --keys');
  const etcd = findEtcd();
  if (etcd === undefined) warn('etcd SKIPPED: set ETCD_BIN; there is no ratio');
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const systems = await Promise.all([
      startKvstoreNode(directory, undefined, teardown),
      ...(etcd === undefined ? [] : [singleEtcdSystem(etcd, directory, teardown)]),
    ]);
    progress(`putting ${keys} keys`);
    await Promise.all(systems.map((system) => putKeys(system, keys, keyAt)));
    await Promise.all(systems.map((system) => untilRest(system, 0)));
    const sides = systems.map((system) => ({ system, ms: [] as number[] }));
    for (let first = 0; first < rounds; first++) {
      for (const { system, ms } of first % 2 === 0 ? sides : sides.toReversed()) {
        ms.push(await timeCount(system, first, keys - first));
      }
    }
    return { benchmark: 'count', machine: machine(directory), keys, ...report(sides, keys) };
  } finally {
    await teardown.run();
  }
}

function keyAt(index: number): string {
  return `key-${String(index).padStart(KEY_DIGITS, '0')}`;
}

/** Returns the duration in milliseconds. Throws unless the count is the expected one. */
async function timeCount(system: System, first: number, expected: number): Promise<number> {
  const { send, close } = await restSender(system, 1);
  try {
    const start = performance.now();
    const reply = await send(system.dialect.countFrom(keyAt(first)));
    const ms = performance.now() - start;
    const { count } = JSON.parse(reply.toString()) as { readonly count?: number | string };
    if (Number(count) !== expected) throw new Error(`${system.name}: ${count} of ${expected} keys`);
    return round(ms, 1);
  } finally {
    close();
  }
}

function report(sides: readonly { system: System; ms: readonly number[] }[], keys: number) {
  const results = sides.map(({ system, ms }) => ({
    name: system.name,
    medianMs: median(ms),
    ms,
    memoryMB: sum(proportionalMemory(system.processes()).map(({ megabytes }) => megabytes)),
  }));
  printTable(
    [`count of ${keys} keys`, 'median ms', 'first ms', 'memory MB'],
    results.map(({ name, medianMs, ms, memoryMB }) => [
      name,
      ...[medianMs, ms[0], memoryMB].map((value) => cell(value)),
    ]),
  );
  const [ours, peer] = results;
  const ratio = ours && peer && ratioOf(peer.ms, ours.ms);
  process.stderr.write(`counts a second, kvstore / etcd: ${ratioCell(ratio)}\n`);
  return { ratio, results };
}
