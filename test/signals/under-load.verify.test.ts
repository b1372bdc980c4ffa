/**
 * No alert fires while `npm run bench -- peers` loads a cluster. Run it alone: it takes the whole machine.
 * `BENCH_FLAGS` adds flags of the benchmark. A run of less than five minutes cannot fire the slowest rules.
 */
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { needs } from '@kvstore/testing';
import { firedAlerts } from '../alerts/evaluation.ts';
import { Recorder, SCRAPE_SECONDS } from '../alerts/recording.ts';
import { promtool } from '../alerts/rules.ts';
import { type ClusterFile, eachLayout } from '../support/cluster.ts';
import { root } from '../support/member.ts';
import { Program } from '../support/program.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const TEST_MS = 3_600_000;
const START_MS = 240_000;
const BENCH = ['--conditions=kvstore-source', 'bench/run.ts', 'peers', '--no-etcd', '--no-counts'];

const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'nodes' }))(
  'no alert fires in the layout %s',
  async (layout) => {
    needs(promtool('--version') !== undefined, 'promtool');
    needs(spawnSync('which', ['wrk', 'h2load']).status === 0, 'wrk and h2load');
    const flags = ['--layout', layout, ...(process.env['BENCH_FLAGS']?.match(/\S+/g) ?? [])];
    await using bench = new Program([process.execPath, ...BENCH, ...flags], {
      cwd: root,
      env: { ...process.env, NODE_OPTIONS: '', TMPDIR: directory.path },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const hasBegun = () => !bench.isRunning || bench.output.includes('warming up');
    await bench.until('the load begins', hasBegun, START_MS);
    const [path] = globSync(join(directory.path, '*/data/cluster.json'));
    if (path === undefined) throw new Error(`the benchmark has no cluster: ${bench.output}`);
    const recorder = new Recorder({
      file: JSON.parse(readFileSync(path, 'utf8')) as ClusterFile,
    });
    while (bench.isRunning) await Promise.all([recorder.scrape(), sleep(SCRAPE_SECONDS * 1_000)]);
    await bench.result();
    const { recording } = recorder;
    expect(Object.keys(recording.series).join()).toContain('kvstore_request_duration_seconds');
    expect(await firedAlerts(recording)).toEqual([]);
  },
  TEST_MS,
);
