/**
 * Storages whose data is wrong despite valid checksums, in a real cluster: only the comparison with
 * the others can detect it.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { changeStored } from '../support/stored/changed-value.ts';
import { Cluster } from '../support/cluster.ts';
import { directoryForAllTests } from '../support/test-directory.ts';
import { Counter } from '../support/workloads/counter.ts';
import { Loops } from '../support/workloads/loops.ts';

const FOUND_MS = 120_000;
/** A failover takes 1.5 s; the rest is for a busy machine. */
const UNANSWERED_MS_MAX = 15_000;

const directory = directoryForAllTests();
let cluster: Cluster;
let counter: Counter;
let storages: readonly string[];

beforeAll(async () => {
  cluster = await Cluster.start({ dataDir: directory.path });
  counter = new Counter(cluster);
  storages = cluster.names('storage');
  await Promise.all([write('right', 'a right value'), write('other', 'another value')]);
  await cluster.untilEqual();
});

const urlOf = (key: string, gateway = 0): string =>
  `${cluster.http[gateway % cluster.http.length]}/api/v1/keys/${key}`;
const write = async (key: string, body: string): Promise<void> => {
  expect((await fetch(urlOf(key), { method: 'PUT', body })).ok).toBe(true);
};
const metric = (name: string, of: string): Promise<number> =>
  cluster.metric(name, `kvstore_storage_${of}`);
const rootOf = (name: string): string => join(directory.path, cluster.member(name).node as string);

async function spoil(name: string, to: string): Promise<void> {
  const { code, output } = await cluster.command('stop', name);
  expect({ code, output }).toMatchObject({ code: 0 });
  await changeStored(rootOf(name), `dev/g0/${cluster.member(name).node}`, 'a right value', to);
}

/** Reads through every gateway until `until` settles. */
async function readDuring(until: Promise<unknown>): Promise<void> {
  const answeredAt = cluster.http.map(() => performance.now());
  const readers = new Loops(cluster.http.length, async (gateway) => {
    const response = await fetch(urlOf('other', gateway));
    const text = await response.text();
    if (response.ok) {
      expect(text).toBe('another value');
      answeredAt[gateway] = performance.now();
    }
    expect(performance.now() - answeredAt[gateway]!).toBeLessThan(UNANSWERED_MS_MAX);
  });
  await readers.during(until);
}

test('a changed value is found, and its storage rebuilt while the others serve', async () => {
  const wrong = storages[2] as string;
  await spoil(wrong, 'a wrong value');
  const rebuilt = async (): Promise<void> => {
    await cluster.startAgain(wrong);
    await eventually(
      'it is fenced',
      async () => (await metric(wrong, 'fences_total').catch(() => 0)) === 1,
      FOUND_MS,
    );
    await eventually('it serves again', async () => (await metric(wrong, 'fenced')) === 0);
  };
  await readDuring(counter.advanceDuring(rebuilt()));
  await cluster.untilEqual();
  expect(cluster.log(wrong)).toContain('the data here is not that of a majority of the storages');
  const asides = readdirSync(join(rootOf(wrong), 'storage')).filter((name) =>
    name.includes('.aside-'),
  );
  expect(asides).toHaveLength(1);
  for (const name of storages) {
    expect(await metric(name, 'fences_total')).toBe(name === wrong ? 1 : 0);
    expect(await metric(name, 'compared_peers')).toBe(2);
  }
  for (const [gateway] of cluster.http.entries()) {
    expect(await (await fetch(urlOf('right', gateway))).text()).toBe('a right value');
  }
  await eventually(
    'all data was compared since',
    async () => {
      const passes = await Promise.all(
        storages.map((name) => metric(name, 'compared_timestamp_seconds')),
      );
      return Math.max(...passes) > 0;
    },
    FOUND_MS,
  );
});

test('without a majority no storage serves, until an operator has chosen', async () => {
  const [chosen = '', ...others] = storages;
  await spoil(others[0] as string, 'a wrong value');
  await spoil(others[1] as string, 'a third value');
  await cluster.startAgain(...others);
  await eventually(
    'none serves',
    async () => {
      const fenced = await Promise.all(
        storages.map((name) => metric(name, 'fenced').catch(() => 0)),
      );
      return fenced.every((each) => each === 1);
    },
    FOUND_MS,
  );
  for (const name of storages) {
    expect(cluster.log(name)).toContain('no majority of the storages has the same data');
  }
  expect((await fetch(`${cluster.http[0]}/readyz`)).status).toBe(503);
  const refused = await fetch(`${urlOf('right')}?timeout=1s`, {
    method: 'PUT',
    body: 'not written',
  });
  expect(await refused.json()).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
  // As docs/reference/recovery-rules.md says.
  await cluster.command('stop', chosen);
  const marker = join(rootOf(chosen), 'storage/g0.fenced');
  expect(existsSync(marker)).toBe(true);
  rmSync(marker);
  await cluster.startAgain(chosen);
  await eventually('it serves', async () => (await fetch(urlOf('right'))).ok);
  for (const name of others) await cluster.command('stop', name);
  await cluster.startAgain(...others);
  await eventually('all serve', async () => {
    const fenced = await Promise.all(storages.map((name) => metric(name, 'fenced').catch(() => 1)));
    return fenced.every((each) => each === 0);
  });
  await cluster.untilEqual();
  for (const [gateway] of cluster.http.entries()) {
    expect(await (await fetch(urlOf('right', gateway))).text()).toBe('a right value');
  }
});
