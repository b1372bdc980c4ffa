/**
 * Measures whether a standby keeps up with writes at full rate, and its replication lag at a
 * moderate rate. Both clusters share this machine, so the standby takes CPU from the primary.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, realClock, realTimers, TcpProxy } from '@kvstore/testing';
import { restCaller } from './load/calls.ts';
import type { Load } from './load/load.ts';
import { runOpenLoop } from './load/open-loop.ts';
import { requireTools } from './load/tool.ts';
import { REST_CONNECTIONS, restLoad } from './load/works.ts';
import { monitorCpu } from './measure/process-usage.ts';
import { median, percentiles, round, sum } from './measure/statistics.ts';
import { layoutOption, parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable } from './report/table.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { makeCertificate, USER } from './systems/security.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const MODERATE_RATE = 500;
const CATCH_UP_MS = 120_000;

interface Bench {
  readonly primary: System;
  readonly standby: System;
  readonly load: Load;
  readonly seconds: number;
}

interface Shown {
  readonly cursor?: number;
  readonly age_ms?: number;
  readonly is_incomplete?: boolean;
}

export async function benchMirror(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    layout: { type: 'string', default: 'nodes' },
    seconds: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '3' },
    'round-trip-ms': { type: 'string', default: '80' },
    secure: { type: 'boolean', default: false },
  });
  const [layout, { secure }] = [layoutOption(given.layout), given];
  const seconds = positiveInteger('seconds', given.seconds);
  const rounds = positiveInteger('rounds', given.rounds);
  const roundTripMs = positiveInteger('round-trip-ms', given['round-trip-ms']);
  requireTools(['wrk']);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const certificate = secure ? makeCertificate(directory) : undefined;
    const start = async (name: string, more: Readonly<Record<string, string>> = {}) => {
      const folder = join(directory, name);
      mkdirSync(folder);
      const keyFile = secure && { KVSTORE_ENCRYPTION_KEY_FILE: fileWith(folder, randomBytes(32)) };
      const variables = { ...keyFile, ...more };
      const cluster = await startKvstoreCluster(folder, teardown, {
        layout,
        certificate,
        variables,
      });
      // The endpoints are resolved only once, because finding the leader takes an extra request.
      const endpoints = await cluster.endpoints();
      return { ...cluster, endpoints: async () => endpoints };
    };
    const primary = await start('primary');
    const peer = new URL((await primary.endpoints()).http);
    const proxy = await TcpProxy.start(Number(peer.port));
    teardown.add(() => proxy.close());
    proxy.delay(roundTripMs / 2);
    const load = restLoad('put', REST_CONNECTIONS, primary, directory, teardown);
    await load(seconds);
    const alone = await repeat(rounds, async () => (await load(seconds)).perSecond);
    const standby = await start('standby', {
      KVSTORE_MIRROR_PEER: `${peer.protocol}//127.0.0.1:${proxy.port}`,
      ...(certificate && {
        KVSTORE_MIRROR_USER: USER.username,
        KVSTORE_MIRROR_PASSWORD_FILE: fileWith(directory, USER.password),
        KVSTORE_MIRROR_CA_FILE: join(directory, 'authority', 'ca.crt'),
      }),
    });
    const bench = { primary, standby, load, seconds };
    await call(standby, 'admin/mirror/follow', { method: 'POST', body: '{}' });
    const copyMs = await catchUp(bench);
    const mirrored = await repeat(rounds, () => atFullRate(bench));
    const lagMs = await lags(bench);
    await Promise.all([standby.stop(), primary.stop()]);
    const results = {
      alonePerSecond: median(alone),
      copyMs,
      mirroredPerSecond: median(mirrored.map(({ perSecond }) => perSecond)),
      primaryMicros: median(mirrored.map(({ primaryMicros }) => primaryMicros)),
      standbyMicros: median(mirrored.map(({ standbyMicros }) => standbyMicros)),
      ageMsMax: Math.max(...mirrored.map(({ ageMsMax }) => ageMsMax)),
      catchUpMsMax: Math.max(...mirrored.map(({ catchUpMs }) => catchUpMs)),
      lagMsP50: lagMs.p50,
      lagMsP99: lagMs.p99,
    };
    printTable(
      ['', ''],
      Object.entries(results).map(([name, value]) => [name, cell(round(value, 1), 1)]),
    );
    return {
      benchmark: 'mirror',
      machine: machine(directory),
      layout,
      secure,
      roundTripMs,
      seconds,
      ...results,
    };
  } finally {
    await teardown.run();
  }
}

/** The standby keeps up if its age stays low during the load, and it has everything soon after. */
async function atFullRate(bench: Bench) {
  const { primary, standby, load, seconds } = bench;
  const cpus = [primary, standby].map((each) => monitorCpu(() => each.processes()));
  const loading = load(seconds);
  const ages = await repeat(seconds, async () => {
    await sleep(1_000);
    return (await call<Shown>(standby, 'admin/mirror')).age_ms ?? 0;
  });
  const { perSecond, succeeded, errors } = await loading;
  if (errors > 0) throw new Error(`${errors} writes have failed`);
  const catchUpMs = await catchUp(bench);
  const [primaryMicros = 0, standbyMicros = 0] = cpus.map(
    (cpu) => sum(cpu.read().map(({ micros }) => micros)) / succeeded,
  );
  return { perSecond, catchUpMs, ageMsMax: Math.max(...ages), primaryMicros, standbyMicros };
}

/** Returns how long the standby takes to reach the primary's current state. */
async function catchUp({ primary, standby }: Bench): Promise<number> {
  const startMs = performance.now();
  const { revision } = await call<{ revision: number }>(primary, 'admin/retention');
  const hasAll = async (): Promise<boolean> => {
    const { cursor = 0, is_incomplete: isIncomplete } = await call<Shown>(standby, 'admin/mirror');
    return isIncomplete !== true && cursor >= revision;
  };
  // Errors are ignored, because a request fails if the standby's own user is replaced meanwhile.
  await eventually('the standby has caught up', () => hasAll().catch(() => false), CATCH_UP_MS);
  return performance.now() - startMs;
}

/** Measures the time from sending a write to the primary until a reader of the standby's feed receives it. */
async function lags(bench: Bench) {
  const { primary, standby, seconds } = bench;
  type Page = { readonly next: string; readonly changes?: readonly { readonly key: string }[] };
  const caller = await restCaller(primary, 64);
  // Warm up, so that the first writes do not wait for their connections and TLS handshakes.
  await Promise.all(Array.from({ length: 64 }, () => caller.call('put', 'warm-up')));
  await catchUp(bench);
  const [sentMs, lagMs]: [number[], number[]] = [[], []];
  let { next } = await call<Page>(standby, 'changes');
  const send = () => caller.call('put', String(sentMs.push(performance.now()) - 1));
  let endMs = Infinity;
  const writing = runOpenLoop({
    rate: MODERATE_RATE,
    seconds,
    send,
    clock: realClock,
    timers: realTimers,
  }).finally(() => (endMs = performance.now() + CATCH_UP_MS));
  while (endMs === Infinity || lagMs.length < sentMs.length) {
    if (performance.now() > endMs) throw new Error('writes have not reached the standby');
    const page = await call<Page>(standby, `changes?after=${next}&wait=1s`);
    for (const { key } of page.changes ?? [])
      lagMs.push(performance.now() - (sentMs[Number(key)] as number));
    ({ next } = page);
  }
  await writing;
  caller.close();
  return percentiles(lagMs);
}

async function call<Answer>(system: System, path: string, init: RequestInit = {}): Promise<Answer> {
  const url = `${(await system.endpoints()).http}/api/v1/${path}`;
  const answer = await fetch(url, { ...init, headers: { ...system.shown?.rest } });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return (await answer.json()) as Answer;
}

async function repeat<T>(times: number, work: () => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  while (results.length < times) results.push(await work());
  return results;
}

function fileWith(folder: string, content: string | Uint8Array): string {
  const path = join(folder, 'secret');
  writeFileSync(path, content, { mode: 0o600 });
  return path;
}
