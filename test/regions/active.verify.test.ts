/** Active-active with real processes: the commands of docs/operate/regions.md, a partition, a kill, and restores. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '@kvstore/testing';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { CLI_MAIN } from '../support/command-line.ts';
import { ConsolePage } from '../support/console-page.ts';
import { type Member, root } from '../support/member.ts';
import { blocksOf } from '../support/quick-start.ts';
import { type ProcessRegion, startRegions } from '../support/clusters/regions.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

type Fields = Record<string, unknown>;

const WAIT_MS = 60_000;
const directory = directoryForAllTests();

/** A region that the first test leaves for the second. */
let stopped: ProcessRegion;

const path = (key: string): string => `keys/${key}?namespace=carts`;

async function shown(region: ProcessRegion): Promise<Fields> {
  return ((await region.call('GET', 'admin/active'))['namespaces'] as Fields[])[0] ?? {};
}

async function value(region: ProcessRegion, key: string): Promise<string | number> {
  const answer = await fetch(`${region.url}/api/v1/${path(key)}`);
  return answer.ok ? answer.text() : answer.status;
}

async function restore(region: ProcessRegion, request: object): Promise<void> {
  expect(await region.call('POST', 'admin/restore', request)).not.toHaveProperty('code');
  const state = async () => (await region.call('GET', 'admin/backups'))['restore'] as Fields | null;
  const hasEnded = async () => /done|failed/.test(String((await state())?.['phase']));
  await eventually('the restore ends', hasEnded, WAIT_MS);
  expect(await state()).toMatchObject({ phase: 'done' });
}

test('two regions converge after a partition and a kill, and a restore of everything stays in its region', async () => {
  const backups = join(directory.path, 'backups');
  mkdirSync(backups);
  const both = await startRegions(directory.path, [
    { env: { KVSTORE_BACKUP_FOLDER: backups } },
    {},
  ]);
  const [east, west] = both;
  const settled = () =>
    eventually(
      'both backlogs are empty',
      async () =>
        (await Promise.all(both.map(shown))).every(
          ({ state, backlog }) => state === 'active' && backlog === 0,
        ),
      WAIT_MS,
    );
  const values = (key: string) => Promise.all(both.map((region) => value(region, key)));
  const shell = async (code: string): Promise<string> => {
    const cli = `'${process.execPath}' '${CLI_MAIN}' "$@" --endpoints`;
    const functions = `east() { ${cli} ${east.url}; }; west() { ${cli} ${west.url}; }`;
    return (await promisify(execFile)('bash', ['-ec', `${functions}\n${code}`])).stdout;
  };
  const page = blocksOf(readFileSync(join(root, 'docs/operate/regions.md'), 'utf8'));
  const commands = page.find(({ heading }) => heading === 'Active-active')?.code ?? 'false';
  expect(await shell(commands)).toContain('carts');
  await settled();
  expect([await values('ann'), await values('bob')]).toEqual([
    ['apples', 'apples'],
    ['pears', 'pears'],
  ]);

  for (const { proxy } of both) {
    proxy.refuse();
    proxy.cut();
  }
  const large = randomBytes(8 * 1024 * 1024).toString('hex');
  await east.call('PUT', path('ann'), 'older');
  await west.call('PUT', path('large'), large);
  await west.call('DELETE', path('ann'));
  await west.kill();
  await west.start();
  west.proxy.heal();
  await eventually('it is a conflict', async () => (await shown(east))['conflicts'] === 1, WAIT_MS);
  east.proxy.heal();
  await settled();
  expect(await values('ann')).toEqual([404, 404]);
  expect((await value(east, 'large')) === large).toBe(true);
  const metrics = async () => (await fetch((east.process as Member).metrics)).text();
  await eventually('the metric counts it', async () =>
    /active_conflicts_total(\{.*\})? 1\n/.test(await metrics()),
  );
  expect(await shell('east status')).toMatch(/carts +active .* 1\n/);

  await east.call('DELETE', path('large'));
  const { revision } = await east.call('PUT', path('bob'), 'backed up');
  await east.call('POST', 'admin/backup', {});
  const isBackedUp = async () => {
    const { backups: all = [] } = await east.call('GET', 'admin/backups');
    return (all as Fields[]).some((each) => Number(each['revision']) >= Number(revision));
  };
  await eventually('there is a backup', isBackedUp, WAIT_MS);
  await west.call('PUT', path('bob'), 'newer');
  await settled();
  await restore(east, { replace: true, revision, only_namespace: 'carts' });
  await settled();
  expect(await values('bob')).toEqual(['backed up', 'backed up']);

  await west.call('PUT', path('bob'), 'newest');
  await settled();
  await restore(east, { replace: true, all: true, revision });
  const isReported = async () => /was restored/.test(String((await shown(west))['detail']));
  await eventually('the other region reports it', isReported, WAIT_MS);
  expect([(await shown(east))['state'], await values('bob')]).toEqual([
    'stopped',
    ['backed up', 'newest'],
  ]);
  const isOld = async () =>
    Number(/mirror_age_seconds(?:\{.*\})? ([\d.]+)\n/.exec(await metrics())?.[1]) > 5;
  await eventually('the age of the alert rises', isOld, WAIT_MS);
  stopped = east;
}, 170_000);

const testInBrowser = browserPath === undefined ? test.skip : test;

testInBrowser(
  'the console shows state and conflicts (chromium in PATH, or CHROME_BIN)',
  async () => {
    await using browser = await Browser.start();
    const page = new ConsolePage(browser);
    await page.open(stopped.url, '#cluster');
    await page.shows('Active-active namespace carts: It has stopped');
    await page.shows(/carts stopped \d+ s 0 1/);
  },
);
