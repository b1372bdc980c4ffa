/**
 * Measures the cost and benefit of an index on a cluster with a million keys: the latency of other
 * clients during the build, a lookup compared with a GET, and the write rate for indexed keys, for
 * other keys, and in a namespace without an index.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import type { LoadResult } from './load/load.ts';
import { putEntries } from './load/put-entries.ts';
import { requireTools } from './load/tool.ts';
import { REST_CONNECTIONS } from './load/works.ts';
import { runWrk, WRK_REPORT } from './load/wrk.ts';
import { settle } from './measure/settle.ts';
import { median, round } from './measure/statistics.ts';
import { layoutOption, parseOptions, positiveInteger, profileDirectory } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { Teardown } from './teardown.ts';

/** Connections of the clients whose latency is measured during the build. */
const OTHERS_CONNECTIONS = 8;
const PADDING = 'x'.repeat(60);

/** A request of wrk, in Lua. `n` is the number of a key, and `mail` an address that no key has. */
const lookUp = (path: string) => `wrk.format("GET", "/api/v1/${path}" .. n)`;
const putTo = (prefix: string, query = '', mail = 'mail') =>
  `wrk.format("PUT", "/api/v1/keys/${prefix}" .. n .. "${query}", nil, '{"mail":"' .. ${mail} .. '","pad":"${PADDING}"}')`;

interface Figure {
  readonly what: string;
  readonly value: number;
  readonly beside: number;
  readonly ratio: number;
}

type Run = (request: string, connections: number, seconds?: number) => Promise<LoadResult>;

export async function benchIndexes(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    layout: { type: 'string', default: 'nodes' },
    keys: { type: 'string', default: '1000000' },
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '6' },
    unique: { type: 'boolean', default: false },
    'cpu-prof': { type: 'string' },
  });
  const layout = layoutOption(given.layout);
  const keys = positiveInteger('keys', given.keys, 8);
  const seconds = positiveInteger('seconds', given.seconds);
  const rounds = positiveInteger('rounds', given.rounds);
  requireTools(['wrk']);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const cpuProfiles = profileDirectory(given['cpu-prof']);
    const cluster = await startKvstoreCluster(directory, teardown, { layout, cpuProfiles });
    const { http: url } = await cluster.endpoints();
    const kv = new KvClient(url, { timeout: '30s' });
    let runs = 0;
    const run: Run = async (request, connections, duration = seconds) => {
      const script = join(directory, 'indexes.lua');
      writeFileSync(script, lua(request, keys, ++runs));
      const result = await runWrk({ script, url, connections, seconds: duration }, teardown);
      if (result.errors > 0) throw new Error(`${result.errors} requests have failed: ${request}`);
      return result;
    };
    progress(`putting ${keys} keys`);
    await putEntries(url, 1, keys + 1, (n) => ({
      key: `u/${n}`,
      value: JSON.stringify({ mail: `m${n}`, pad: PADDING }),
    }));
    await settle(cluster);
    progress('writing without the index');
    // This run writes the addresses that the keys already have, so that lookups find them.
    const plain = await putRate(run, putTo('u/', '', '"m" .. n'), rounds);
    await settle(cluster);
    progress('building the index');
    const { buildSeconds, others } = await build(kv, run, given.unique, rounds);
    const found = await kv.findOne('mail', `m${keys}`);
    if (found?.key !== `u/${keys}`) throw new Error('the index does not find the last key');
    progress(`ready after ${buildSeconds} s; reading and writing with the index`);
    await settle(cluster);
    const figures = [others, ...(await afterBuild(run, rounds))];
    await settle(cluster);
    const indexed = await putRate(run, putTo('u/'), rounds);
    figures.push(figure('PUT/s: a new address under the index, before it', indexed, plain));
    await cluster.stop();
    printTable(
      ['', 'value', 'beside', 'ratio'],
      [
        ...figures.map((each) => [each.what, ...[each.value, each.beside, each.ratio].map(cellOf)]),
        ['build, seconds', cellOf(buildSeconds), '', ''],
      ],
    );
    const settings = { layout, keys, seconds, unique: given.unique };
    return {
      benchmark: 'indexes',
      machine: machine(directory),
      ...settings,
      buildSeconds,
      figures,
    };
  } finally {
    await teardown.run();
  }
}

const cellOf = (value: number): string => cell(value, value < 100 ? 2 : 0);

function lua(request: string, keys: number, run: number): string {
  return `
math.randomseed(${run})
local count = 0
function request()
  count = count + 1
  local n = math.random(${keys})
  local mail = "m" .. math.random(${keys}) .. "-${run}-" .. count
  return ${request}
end
${WRK_REPORT}`;
}

/**
 * During the build, other clients read the indexed keys and write elsewhere, half and half. Each
 * figure is the median of its runs.
 */
async function build(kv: KvClient, run: Run, unique: boolean, rounds: number) {
  const mixed = `count % 2 == 0 and ${lookUp('keys/u/')} or ${putTo('o/')}`;
  const p99 = async () => (await run(mixed, OTHERS_CONNECTIONS)).latencyMs?.p99 as number;
  const [usual, during]: [number[], number[]] = [[], []];
  // The first run warms up.
  for (let n = 0; n <= rounds; n++) usual.push(await p99());
  const startMs = performance.now();
  const settings = { name: 'mail', prefix: 'u/', fields: ['/mail'], unique };
  const adding = kv.call('IndexAdd', settings);
  let state: string | undefined;
  do {
    during.push(await p99());
    state = (await kv.call('IndexGet', { name: 'mail' })).index?.state;
  } while (state === 'building');
  await adding;
  if (state !== 'ready') throw new Error(`the index is ${state}`);
  const buildSeconds = round((performance.now() - startMs) / 1_000, 1);
  const what = 'p99 of others in ms: during the build, before it';
  return { buildSeconds, others: figure(what, median(during), median(usual.slice(1))) };
}

/** The two sides of each comparison are measured alternately. */
async function afterBuild(run: Run, rounds: number): Promise<Figure[]> {
  const compare = async (what: string, one: () => Promise<number>, other: typeof one) => {
    const [ones, others]: [number[], number[]] = [[], []];
    for (let n = 0; n < rounds; n++) {
      // The order alternates, because the second run of a pair is slowed by the flushes of the
      // first.
      if (n % 2 === 0) ones.push(await one());
      others.push(await other());
      if (n % 2 === 1) ones.push(await one());
    }
    return figure(what, median(ones), median(others));
  };
  const p50 = (request: string) => async () => (await run(request, 1)).latencyMs?.p50 as number;
  const rate = (request: string) => async () => (await run(request, REST_CONNECTIONS)).perSecond;
  const [lookup, get] = [lookUp('indexes/mail?eq=m'), lookUp('keys/u/')];
  return [
    await compare('p50 of one client in ms: lookup, GET', p50(lookup), p50(get)),
    await compare('requests a second: lookup, GET', rate(lookup), rate(get)),
    await compare(
      'PUT/s elsewhere: other prefix, namespace without an index',
      rate(putTo('p/')),
      rate(putTo('p/', '?namespace=plain')),
    ),
  ];
}

/** The same keys are written with and without the index, so this pair cannot alternate. */
async function putRate(run: Run, request: string, rounds: number): Promise<number> {
  const rates: number[] = [];
  while (rates.length < rounds) rates.push((await run(request, REST_CONNECTIONS)).perSecond);
  return median(rates);
}

function figure(what: string, value: number, beside: number): Figure {
  return { what, value: round(value, 3), beside: round(beside, 3), ratio: round(value / beside) };
}
