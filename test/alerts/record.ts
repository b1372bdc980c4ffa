/** `npm run alerts [-- NAME…]`: records the scenarios into `testdata/alerts`, side by side and in real time. Linux, as root. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { ClusterProcess } from '../support/cluster-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { fileOf, Recorder, SCRAPE_SECONDS } from './recording.ts';
import { type Scenario, scenarios } from './scenarios.ts';

const WRITE_EVERY_MS = 200;
const READY_MS = 180_000;
const STRIKE_AFTER_MS = 32_000;
/** Between the starts of two clusters. */
const START_MS = 5_000;

async function record(name: string, { args, minutes, prepare, strike }: Scenario): Promise<void> {
  const directory = temporaryDirectory();
  const undo = [() => directory.remove()];
  const env = {
    ...(await prepare?.(directory.path, (step) => undo.unshift(step))),
    TEST_FAULTS: directory.path,
    NODE_OPTIONS: `--import ${join(import.meta.dirname, 'preloaded.ts')}`,
  };
  const cluster = ClusterProcess.launch({ dataDir: join(directory.path, 'data'), args, env });
  let load: NodeJS.Timeout | undefined;
  try {
    await eventually(
      () => `${name} is ready: ${cluster.output}`,
      () => isReady(cluster),
      READY_MS,
    );
    load = setInterval(() => void use(cluster), WRITE_EVERY_MS);
    const [recording] = await Promise.all([
      scrapeFor(minutes, new Recorder(cluster)),
      pause(STRIKE_AFTER_MS).then(() => strike?.(cluster, directory.path)),
    ]);
    mkdirSync(dirname(fileOf(name)), { recursive: true });
    writeFileSync(fileOf(name), `${JSON.stringify(recording, undefined, 2)}\n`);
    process.stderr.write(`${name}: ${Object.keys(recording.series).length} series\n`);
  } finally {
    clearInterval(load);
    await cluster.stop();
    for (const step of undo) step();
  }
}

/** By the metrics ports, which have no TLS. */
async function isReady(cluster: ClusterProcess): Promise<boolean> {
  try {
    const ports = cluster.file.processes.flatMap(({ metrics }) => metrics ?? []);
    return (await Promise.all(ports.map((url) => fetch(new URL('/readyz', url))))).every(
      ({ ok }) => ok,
    );
  } catch {
    return false;
  }
}

/** A write and a read, at the first gateway that answers. */
async function use(cluster: ClusterProcess): Promise<void> {
  for (const gateway of cluster.http) {
    const url = `${gateway}/api/v1/keys/a?timeout=2s`;
    try {
      await (await fetch(url, { method: 'PUT', body: 'a' })).text();
      await (await fetch(url)).text();
      return;
    } catch {
      // It is dead.
    }
  }
}

async function scrapeFor(minutes: number, recorder: Recorder) {
  const beganMs = performance.now();
  for (let seconds = 0; seconds <= minutes * 60; seconds += SCRAPE_SECONDS) {
    await pause(Math.max(0, beganMs + seconds * 1_000 - performance.now()));
    await recorder.scrape();
  }
  return recorder.recording;
}

const asked = process.argv.slice(2);
const unknown = asked.find((name) => !Object.hasOwn(scenarios, name));
if (unknown !== undefined) {
  process.stderr.write(
    `there is no scenario ${unknown}; there are ${Object.keys(scenarios).join(', ')}\n`,
  );
  process.exit(2);
}
const chosen = Object.entries(scenarios).filter(
  ([name]) => asked.length === 0 || asked.includes(name),
);
await Promise.all(
  chosen.map(async ([name, scenario], i) => {
    await pause(i * START_MS);
    await record(name, scenario).catch((error: unknown) => {
      process.stderr.write(`${name} failed: ${String(error)}\n`);
      process.exitCode = 1;
    });
  }),
);
