/** The cost of a read at a time beside that of a read at a revision, on one node with a long history. */
import { Agent, get } from 'node:http';
import { KvClient } from '@kvstore/client';
import { putEntries } from './load/put-entries.ts';
import { settle } from './measure/settle.ts';
import { median, round } from './measure/statistics.ts';
import { parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';

const KEYS = 10_000;
const ROUNDS = 3;
const READS: Readonly<Record<string, (key: number) => string>> = {
  get: (key) => `/${keyOf(key)}?`,
  'list of 100': (key) => `?start=${keyOf(key)}&limit=100&`,
};

export async function benchTimes(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    revisions: { type: 'string', default: '1000000' },
    reads: { type: 'string', default: '3000' },
  });
  const revisions = positiveInteger('revisions', given.revisions, 8);
  const reads = positiveInteger('reads', given.reads);
  const teardown = new Teardown();
  const agent = new Agent({ keepAlive: true });
  try {
    const directory = teardown.temporaryDirectory();
    const node = await startKvstoreNode(directory, undefined, teardown);
    const { http: url } = await node.endpoints();
    progress(`writing ${revisions} revisions`);
    const drawPoint = await fill(url, revisions);
    await settle(node);
    const results = [];
    for (const [read, targetOf] of Object.entries(READS)) {
      const measure = (point: keyof typeof drawPoint) =>
        microsecondsEach(reads, () => {
          const target = `${targetOf(below(KEYS))}${point}=${drawPoint[point]()}`;
          return request(`${url}/api/v1/keys${target}`, agent);
        });
      await measure('revision');
      const rounds = [];
      for (let n = 0; n < ROUNDS; n++)
        rounds.push({ revision: await measure('revision'), time: await measure('time') });
      const ratios = rounds.map(({ time, revision }) => time / revision);
      results.push({
        read,
        atRevisionUs: round(median(rounds.map(({ revision }) => revision)), 0),
        atTimeUs: round(median(rounds.map(({ time }) => time)), 0),
        ratio: round(median(ratios), 2),
        firstRatio: round(ratios[0] as number, 2),
      });
    }
    await node.stop();
    printTable(
      ['read', 'µs at a revision', 'µs at a time', 'ratio', 'in the first round'],
      results.map(({ read, ...figures }) => [
        read,
        ...Object.values(figures).map((it) => cell(it)),
      ]),
    );
    return { benchmark: 'times', machine: machine(directory), revisions, results };
  } finally {
    agent.destroy();
    await teardown.run();
  }
}

/** Returns functions that draw a revision and a time at which all keys exist. */
async function fill(url: string, revisions: number) {
  await using kv = new KvClient(url, { timeout: '60s' });
  const entry = (n: number) => ({ key: keyOf(n % KEYS), value: `${n}`.padEnd(100) });
  const mark = async () => {
    const { revision } = await kv.put('mark', '');
    return { revision, timeMs: Number((await kv.get('mark'))?.updatedAt) };
  };
  await putEntries(url, 0, KEYS, entry);
  const first = await mark();
  await putEntries(url, KEYS, revisions, entry);
  const last = await mark();
  return {
    revision: () => first.revision + below(last.revision - first.revision),
    time: () => new Date(first.timeMs + below(last.timeMs - first.timeMs)).toISOString(),
  };
}

/** The mean of requests that are sent one after another. */
async function microsecondsEach(count: number, send: () => Promise<void>): Promise<number> {
  const startMs = performance.now();
  for (let n = 0; n < count; n++) await send();
  return ((performance.now() - startMs) * 1_000) / count;
}

/** Uses `node:http`, because the higher cost of `fetch` would hide a difference. */
function request(url: string, agent: Agent): Promise<void> {
  return new Promise((resolve, reject) => {
    get(url, { agent }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`${url}: status ${response.statusCode}`));
      response.on('end', resolve).resume();
    }).on('error', reject);
  });
}

function keyOf(n: number): string {
  return `key-${String(n).padStart(5, '0')}`;
}

function below(bound: number): number {
  return Math.floor(Math.random() * bound);
}
