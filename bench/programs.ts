/**
 * What a Node.js program gets through each store's usual client: ours, etcd with `etcd3`, and NATS KV.
 * Each store has three nodes, and is called at its leader. All run all the time, and one is loaded at
 * a time.
 */
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import type { Layout } from '../apps/supervisor/src/cli/arguments.ts';
import {
  layoutOption,
  parseOptions,
  positiveInteger,
  profileDirectory,
  UsageError,
} from './options.ts';
import { startPeer } from './peers.ts';
import {
  CALLERS,
  figuresOf,
  type ProgramsResult,
  tableOf,
  titleOf,
  type WorkFigures,
} from './programs/figures.ts';
import { NATS_BUCKET, type Operation, type Sample, type Target } from './programs/messages.ts';
import { writeProgramPages } from './programs/pages.ts';
import { buildProgram, type Contender, RunningProgram } from './programs/running-program.ts';
import { machine } from './report/machine.ts';
import { describeCommit } from './report/pages.ts';
import { progress, warn } from './report/table.ts';
import { exportClient } from './systems/checkout.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { NATS_KV_VERSION_MIN, startNatsKv } from './systems/nats-kv.ts';
import { authorityFile, makeCertificate, USER } from './systems/security.ts';
import { Teardown } from './teardown.ts';

const OPTIONS = {
  layout: { type: 'string', default: 'both' },
  rounds: { type: 'string', default: '5' },
  /** How long one client does one work in a round. */
  ms: { type: 'string', default: '1000' },
  tls: { type: 'boolean', default: false },
  /** The Node.js that runs the program. The stores keep this one. */
  node: { type: 'string', default: process.execPath },
  /** Also measures our client through `fetch`. */
  'with-fetch': { type: 'boolean', default: false },
  /** Compares our client with that of this commit, instead of with the peers. */
  base: { type: 'string' },
  /** A module that each program loads first, such as one that starts a tracer. */
  import: { type: 'string' },
  'cpu-prof': { type: 'string' },
  /** Runs the variants of the manual, and replaces their figures there. */
  publish: { type: 'boolean', default: false },
} as const;

type Options = ReturnType<typeof parseOptions<typeof OPTIONS>>;

const OPERATIONS: readonly Operation[] = ['get', 'lease get', 'put'];
/** A new node compiles its code for about ten seconds of load. */
const WARM_UP_ROUNDS = 3;

export async function benchPrograms(args: readonly string[]): Promise<ProgramsResult[]> {
  const given = parseOptions(args, OPTIONS);
  if (given.publish && (given.base ?? given.import) !== undefined)
    throw new UsageError('--publish takes neither --base nor --import');
  if (given.publish) return publish(given);
  const layouts: Layout[] =
    given.layout === 'both' ? ['nodes', 'services'] : [layoutOption(given.layout)];
  const results = [];
  for (const layout of layouts) results.push(await measureLayout(layout, given));
  return results;
}

async function publish(given: Options): Promise<ProgramsResult[]> {
  const commit = describeCommit();
  const results = [
    await measureLayout('nodes', given),
    await measureLayout('nodes', { ...given, tls: true }),
    await measureLayout('services', given),
  ];
  writeProgramPages(commit, results);
  return results;
}

async function measureLayout(layout: Layout, given: Options): Promise<ProgramsResult> {
  const rounds = positiveInteger('rounds', given.rounds, 3);
  const seconds = positiveInteger('ms', given.ms) / 1_000;
  const node = execFileSync(given.node, ['--version'], { encoding: 'utf8' }).trim();
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const contenders = await startStores(layout, given, directory, teardown);
  const runtime = {
    node: given.node,
    authorityFile: given.tls ? authorityFile(directory) : undefined,
    preload: given.import === undefined ? undefined : resolve(given.import),
    cpuProfiles: profileDirectory(given['cpu-prof']),
  };
  const programs = new Map<Contender, RunningProgram>();
  for (const contender of contenders)
    programs.set(contender, await RunningProgram.start(contender, runtime, teardown));
  const works = await runRounds(programs, rounds, seconds);
  const result = {
    layout,
    tls: given.tls,
    node,
    rounds,
    seconds,
    machine: machine(directory),
    works,
  };
  process.stderr.write(`${titleOf(result)}\n\n${tableOf(works)}\n\n`);
  return result;
}

async function startStores(
  layout: Layout,
  given: Options,
  directory: string,
  teardown: Teardown,
): Promise<Contender[]> {
  const certificate = given.tls ? makeCertificate(directory) : undefined;
  const login = given.tls ? USER : undefined;
  const [ours, program] = await Promise.all([
    startKvstoreCluster(directory, teardown, { layout, certificate }),
    buildProgram(),
  ]);
  const own: Target = { client: 'kvstore', address: (await ours.endpoints()).http, login };
  const contenders = [{ title: 'KVStore', target: own, program }];
  if (given['with-fetch'])
    contenders.push({ title: 'KVStore by fetch', target: { ...own, usesFetch: true }, program });
  if (given.base !== undefined) {
    const ofBase = await buildProgram(exportClient(given.base, directory));
    return [...contenders, { title: `client of ${given.base}`, target: own, program: ofBase }];
  }
  const [etcd, nats] = await Promise.all([
    startPeer(true, directory, teardown, certificate),
    startNatsKv(NATS_BUCKET, directory, teardown, certificate),
  ]);
  if (typeof etcd !== 'string') {
    // TLS has no server name for an IP address, which gRPC warns about.
    const address = (await etcd.endpoints()).http.replace('127.0.0.1', 'localhost');
    contenders.push({ title: 'etcd3', target: { client: 'etcd3', address, login }, program });
  }
  if (nats === undefined)
    warn(`NATS KV SKIPPED: set KVSTORE_NATS_BIN to a nats-server ${NATS_KV_VERSION_MIN} or later`);
  else {
    const { title, address } = nats;
    contenders.push({ title, target: { client: 'nats-kv', address, login }, program });
  }
  return contenders;
}

/** Each round has every work with every client, so that a drift of the machine affects all alike. */
async function runRounds(
  programs: ReadonlyMap<Contender, RunningProgram>,
  rounds: number,
  seconds: number,
): Promise<WorkFigures[]> {
  const works = OPERATIONS.flatMap((operation) =>
    CALLERS.map((callers) => ({ operation, callers, samples: new Map<string, Sample[]>() })),
  );
  for (let round = 1 - WARM_UP_ROUNDS; round <= rounds; round++) {
    progress(round < 1 ? 'warming up' : `round ${round} of ${rounds}`);
    for (const { operation, callers, samples } of works) {
      for (const [{ title, target }, program] of programs) {
        const theirs = comparable(operation, target);
        if (theirs === undefined) continue;
        const sample = await program.measure({ operation: theirs, callers, seconds });
        if (round >= 1) samples.set(title, [...(samples.get(title) ?? []), sample]);
      }
    }
  }
  return works.map(figuresOf);
}

/**
 * Only equal work is compared. The reads of NATS KV ask no quorum, so they stand beside our `lease`
 * reads. Those of etcd do, as ours do by default.
 */
function comparable(operation: Operation, { client }: Target): Operation | undefined {
  if (client === 'kvstore' || operation === 'put') return operation;
  const asksQuorum = client === 'etcd3';
  return asksQuorum === (operation === 'get') ? 'get' : undefined;
}
