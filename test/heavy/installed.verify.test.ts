/** The known cases with the installed package: on one node of 512 and of 256 MiB, and on three members in each layout. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Limits } from '@kvstore/contract';
import { IS_CI } from '@kvstore/testing';
import { installedPackage } from '../support/installed-package.ts';
import type { CappedStore } from './capped-store.ts';
import { times } from './contents.ts';
import { KNOWN_CASES } from './known-cases.ts';
import { Stage } from './stage.ts';

const TEST_MS = 900_000;
const run = promisify(execFile);
const { kvstore, supervisor } = await installedPackage();
const stage = new Stage();

afterEach(() => stage.clear(), TEST_MS);

function startNode(limitMib: number): Promise<CappedStore> {
  return stage.node(limitMib, { program: [kvstore, 'start'] });
}

const STORES = [
  ['one node in 512 MiB', () => startNode(512), Limits.valueBytesMax],
  ['one node in 256 MiB', () => startNode(256), Limits.inlineBytesMax],
  ['the layout nodes', () => stage.cluster(512, 'nodes', supervisor), Limits.valueBytesMax],
  ['the layout services', () => stage.cluster(512, 'services', supervisor), Limits.valueBytesMax],
] as const;

type StoreName = (typeof STORES)[number][0];

/**
 * CI plays each case on one store: the one named here, or else the node in 512 MiB. A cluster does the
 * work of a case three times, so each layout gets one case.
 */
const STORE_IN_CI: Readonly<Record<string, StoreName>> = {
  'transactions: the largest one that replaces a folder': 'one node in 256 MiB',
  'previous values: a range delete of text': 'one node in 256 MiB',
  'input: 32 concurrent puts of 300 KB': 'one node in 256 MiB',
  'previous values: three watchers on the etcd port': 'the layout nodes',
  'answers: two GraphQL reads of zero bytes': 'the layout services',
} satisfies Partial<Record<keyof typeof KNOWN_CASES, StoreName>>;

describe.each(STORES)('%s', (store, start, valueBytesMax) => {
  const isPlayed = ([title]: readonly [string, unknown]) =>
    !IS_CI || (STORE_IN_CI[title] ?? 'one node in 512 MiB') === store;

  test.each(Object.entries(KNOWN_CASES).filter(isPlayed))(
    'survives %s',
    async (_title, play) => {
      const trial = stage.trial(await start());
      await play(trial, valueBytesMax);
      await trial.killAndRestart();
      await trial.deleteAll();
    },
    TEST_MS,
  );
});

test(
  'a node with ample memory takes 32 concurrent puts of 300 KB',
  async () => {
    await KNOWN_CASES['input: 32 concurrent puts of 300 KB'](stage.trial(await startNode(16_384)));
  },
  TEST_MS,
);

const KEYED = ['import', '--key-column', 'id'];
const COMMAS = 40_000_000;
const envFile = (names: number) => times(names, (n) => `${n.toString(36)}=\n`).join('');

test.each([
  [
    'a row of 40 million commas',
    KEYED,
    () => `id,a\n1${','.repeat(COMMAS)}\n`,
    'the row has more than',
  ],
  [
    'samples with such a row',
    ['series', 'import', 's'],
    () => `time,value\n1700000000,1\n1${','.repeat(COMMAS)}\n`,
    'the row has more than',
  ],
  [
    '200 rows of 99,000 cells',
    KEYED,
    () => `id,a\n${`${'ab,'.repeat(99_000)}\n`.repeat(200)}`,
    'the number of cells',
  ],
  [
    'a record of 4 million members',
    KEYED,
    () => `{${'"":0,'.repeat(4_000_000)}"":0}`,
    'needs one member',
  ],
  [
    'a row of 5 million short cells',
    KEYED,
    () => `id,a\n${'ab,'.repeat(5_000_000)}`,
    'the row has more than',
  ],
  [
    'a header of a million names',
    KEYED,
    () => `id,${times(1_000_000, (n) => `c${n}`).join()}`,
    'choose some with --columns',
  ],
  ['a .env file of 2 million names', ['import'], () => envFile(2_000_000), 'at most 100000 names'],
])(
  'the command line in 256 MiB refuses %s',
  async (_title, words, content, cause) => {
    await expect(cappedDryRun(words, content())).rejects.toMatchObject({
      signal: null,
      stderr: expect.stringContaining(cause),
    });
  },
  TEST_MS,
);

test.each([
  ['a .env file of 100,000 names', ['import'], () => envFile(100_000), 100_000],
  ['a row that ends with 10 million commas', KEYED, () => `id,a\n1${','.repeat(10_000_000)}\n`, 1],
  [
    'a table of 120,000 columns',
    KEYED,
    () => `id,${times(120_000, (n) => `c${n}`).join()}\nk${',1'.repeat(120_000)}`,
    1,
  ],
])(
  'the command line in 256 MiB reads %s',
  async (_title, words, content, keys) => {
    expect((await cappedDryRun(words, content())).stderr).toContain(`keys to import: ${keys}\n`);
  },
  TEST_MS,
);

function cappedDryRun(words: readonly string[], content: string) {
  const file = join(stage.folder(), 'input');
  writeFileSync(file, content);
  const [shell, ...launch] = stage.cgroup(256).launcher;
  return run(shell, [...launch, kvstore, ...words, file, '--dry-run'], { maxBuffer: Infinity });
}
