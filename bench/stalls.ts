/**
 * `npm run stalls [-- PATTERN]`: the median put of one caller, alone and while another loops on each
 * worst request. It may rise to five times its usual time plus 100 ms. `PATTERN` is a regular
 * expression for "REQUEST on CONTENT". Exits with 1 if a request misses that bound.
 */
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { median } from './measure/statistics.ts';
import { cell, markdownTable, progress, warn } from './report/table.ts';
import { Teardown } from './teardown.ts';
import { Member } from '../test/support/member.ts';
import { Clients } from '../test/heavy/clients.ts';
import { type Content, CONTENTS, PREFIX } from '../test/heavy/contents.ts';
import { type Action, Workload } from '../test/heavy/workload.ts';

const USUAL_MS = 1_000;
/** A first look is extended if it shows more than a quarter of the allowed delay. */
const FIRST_LOOK_MS = 150;
const SECOND_LOOK_MS = 1_500;
const pattern = new RegExp(process.argv[2] ?? '', 'i');

interface Row {
  readonly name: string;
  readonly usualMs: number;
  readonly loadedMs: number;
  readonly slowestMs: number;
  readonly codes: string;
}

const boundOf = (usualMs: number): number => 5 * usualMs + 100;

async function putTimesDuring(bystander: Worker, work: () => Promise<unknown>): Promise<number[]> {
  bystander.postMessage('start', []);
  await once(bystander, 'message');
  await work();
  bystander.postMessage('stop', []);
  return ((await once(bystander, 'message')) as [number[]])[0];
}

/** One round of a loop. A job or a restore lasts until its work is done. */
async function runOnce(workload: Workload, { effect, ways }: Action): Promise<string> {
  const { code } = await (ways[0] as Action['ways'][number]).send();
  if (effect === 'job' || effect === 'restore') await workload.untilIdle();
  return code;
}

async function measure(title: string, content: Content, teardown: Teardown): Promise<Row[]> {
  const env = {
    KVSTORE_ETCD_PORT: '0',
    KVSTORE_ETCD_NAMESPACE: 'default',
    KVSTORE_BACKUP_FOLDER: teardown.temporaryDirectory(),
  };
  const node = await Member.start({ dataDir: teardown.temporaryDirectory(), env });
  teardown.add(() => node.kill());
  const clients = new Clients(node);
  teardown.add(() => clients.close());
  const bystander = new Worker(join(import.meta.dirname, 'load/bystander.ts'), {
    workerData: node.rest,
  });
  teardown.add(async () => void (await bystander.terminate()));
  const workload = new Workload(clients, content);
  // A restore replays the log, so it comes before the writes.
  const effects = ['read', 'job', 'restore', 'atomic', 'stepwise', 'removal'] as const;
  const actions = effects
    .flatMap((effect) => workload.actions(effect))
    .filter(({ name }) => pattern.test(`${name} on ${title}`));
  if (actions.length === 0) return [];
  await workload.addFactors();
  await workload.fill();
  await workload.untilIdle();
  const usualMs = median(await putTimesDuring(bystander, () => pause(USUAL_MS)));
  const rows: Row[] = [];
  for (const action of actions) {
    const beganMs = performance.now();
    const codes = new Set<string>();
    // A removal needs keys to remove, and a restore keys to write. Providing them is not measured.
    const needsKeys = action.effect === 'removal' || action.effect === 'restore';
    const loopUntil = async (ms: number): Promise<number[]> => {
      const isDue = (): boolean => performance.now() - beganMs < ms;
      const times: number[] = [];
      while (isDue()) {
        if (action.effect === 'restore')
          await clients.send('REST', 'DeleteRange', { prefix: PREFIX });
        const loop = async (): Promise<void> => {
          do codes.add(await runOnce(workload, action).catch(String));
          while (!needsKeys && isDue());
        };
        times.push(...(await putTimesDuring(bystander, loop)));
        if (needsKeys) await workload.fill();
      }
      return times;
    };
    const times = await loopUntil(FIRST_LOOK_MS);
    if (!(median(times) < boundOf(usualMs) / 4)) times.push(...(await loopUntil(SECOND_LOOK_MS)));
    const name = `${action.name} on ${title}`;
    rows.push({
      name,
      usualMs,
      loadedMs: median(times),
      slowestMs: Math.max(...times),
      codes: [...codes].join(),
    });
    progress(
      `${name}: ${cell(median(times))} ms, in ${cell((performance.now() - beganMs) / 1_000, 1)} s`,
    );
  }
  return rows;
}

const rows: Row[] = [];
for (const [title, content] of Object.entries(CONTENTS)) {
  const teardown = new Teardown();
  try {
    rows.push(...(await measure(title, content, teardown)));
  } catch (error) {
    warn(`${title} could not be measured: ${String(error)}`);
    process.exitCode = 1;
  }
  await teardown.run();
}
const misses = ({ usualMs, loadedMs }: Row): boolean => loadedMs > boundOf(usualMs);
const lines = rows
  .toSorted((a, b) => b.loadedMs - a.loadedMs)
  .map((row) => [
    row.name,
    cell(row.usualMs, 1),
    cell(row.loadedMs, 1),
    cell(row.slowestMs),
    row.codes,
    misses(row) ? 'missed' : '',
  ]);
const header = ['request', 'usual ms', 'loaded ms', 'slowest ms', 'answers', 'bound'];
process.stdout.write(`${markdownTable(header, lines)}\n`);
if (rows.some(misses)) process.exitCode = 1;
