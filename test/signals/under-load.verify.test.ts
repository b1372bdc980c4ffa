/**
 * No alert fires while `npm run bench -- peers` loads a cluster. Run it alone: it takes the whole machine.
 * `BENCH_FLAGS` adds flags of the benchmark. A run of less than five minutes cannot fire the slowest rules.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, needs } from '@kvstore/testing';
import { firedAlerts } from '../alerts/evaluation.ts';
import { Recorder, SCRAPE_SECONDS } from '../alerts/recording.ts';
import { promtool } from '../alerts/rules.ts';
import { type ClusterFile, LAYOUTS } from '../support/cluster.ts';
import { root } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const TEST_MS = 3_600_000;
const START_MS = 240_000;
const BENCH = ['--conditions=kvstore-source', 'bench/run.ts', 'peers', '--no-etcd', '--no-counts'];

test.each(Object.keys(LAYOUTS))(
  'no alert fires in the layout %s',
  async (layout) => {
    needs(promtool('--version') !== undefined, 'promtool');
    needs(spawnSync('which', ['wrk', 'h2load']).status === 0, 'wrk and h2load');
    const directory = temporaryDirectory();
    const flags = ['--layout', layout, ...(process.env['BENCH_FLAGS']?.match(/\S+/g) ?? [])];
    const bench = spawn(process.execPath, [...BENCH, ...flags], {
      cwd: root,
      env: { ...process.env, NODE_OPTIONS: '', TMPDIR: directory.path },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const exit = once(bench, 'exit');
    const hasEnded = (): boolean => (bench.exitCode ?? bench.signalCode) !== null;
    let progress = '';
    bench.stderr.on('data', (chunk: Buffer) => (progress += chunk.toString()));
    try {
      await eventually(
        () => `the load begins: ${progress}`,
        () => hasEnded() || progress.includes('warming up'),
        START_MS,
      );
      const [path] = globSync(join(directory.path, '*/data/cluster.json'));
      if (path === undefined) throw new Error(`the benchmark has no cluster: ${progress}`);
      const recorder = new Recorder({
        file: JSON.parse(readFileSync(path, 'utf8')) as ClusterFile,
      });
      while (!hasEnded()) await Promise.all([recorder.scrape(), sleep(SCRAPE_SECONDS * 1_000)]);
      expect({ code: bench.exitCode, progress }).toEqual({ code: 0, progress });
      const { recording } = recorder;
      expect(Object.keys(recording.series).join()).toContain('kvstore_request_duration_seconds');
      expect(await firedAlerts(recording)).toEqual([]);
    } finally {
      bench.kill('SIGTERM');
      await exit;
      directory.remove();
    }
  },
  TEST_MS,
);
