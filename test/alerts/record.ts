/**
 * `npm run alerts [-- NAME…]`: records the scenarios into `test/alerts/testdata`, concurrently and in
 * real time. Requires root on Linux.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { crash } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { targetOf } from '../faults/fault.ts';
import { FaultSite } from '../faults/site.ts';
import type { Cluster } from '../support/cluster.ts';
import { fileOf, Recorder, SCRAPE_SECONDS } from './recording.ts';
import { type Scenario, scenarios } from './scenarios.ts';

const WRITE_EVERY_MS = 200;
const READY_MS = 180_000;
const INJECT_AFTER_MS = 32_000;
/** The delay between starting one cluster and the next. */
const START_MS = 5_000;

async function record({ name, fault, flags, minutes }: Scenario): Promise<void> {
  const site = await FaultSite.launch({ flags, needs: fault.needs });
  const { cluster } = site;
  let load: NodeJS.Timeout | undefined;
  try {
    await eventually(
      () => `${name} is ready: ${cluster.output}`,
      () => isReady(cluster),
      READY_MS,
    );
    load = setInterval(() => void use(cluster).catch(crash), WRITE_EVERY_MS);
    const [recording] = await Promise.all([
      scrapeFor(minutes, new Recorder(cluster)),
      pause(INJECT_AFTER_MS).then(async () => fault.inject?.(await targetOf(fault, site))),
    ]);
    mkdirSync(dirname(fileOf(name)), { recursive: true });
    writeFileSync(fileOf(name), `${JSON.stringify(recording, undefined, 2)}\n`);
    process.stderr.write(`${name}: ${Object.keys(recording.series).length} series\n`);
  } finally {
    clearInterval(load);
    await site.stop();
  }
}

/** Checks readiness at the metrics ports, which have no TLS. */
async function isReady(cluster: Cluster): Promise<boolean> {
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
async function use(cluster: Cluster): Promise<void> {
  for (const gateway of cluster.http) {
    const url = `${gateway}/api/v1/keys/a?timeout=2s`;
    try {
      await (await fetch(url, { method: 'PUT', body: 'a' })).text();
      await (await fetch(url)).text();
      return;
    } catch {
      // This gateway is down, so try the next.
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
const names = scenarios.map(({ name }) => name);
const unknown = asked.find((name) => !names.includes(name));
if (unknown !== undefined) {
  process.stderr.write(`there is no scenario ${unknown}; there are ${names.join(', ')}\n`);
  process.exit(2);
}
const chosen = scenarios.filter(({ name }) => asked.length === 0 || asked.includes(name));
await Promise.all(
  chosen.map(async (scenario, i) => {
    await pause(i * START_MS);
    await record(scenario).catch((error: unknown) => {
      process.stderr.write(`${scenario.name} failed: ${String(error)}\n`);
      process.exitCode = 1;
    });
  }),
);
