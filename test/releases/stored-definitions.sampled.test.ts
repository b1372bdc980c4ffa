/** The definitions that a release has stored stay in force, its audit files verify, and its regions continue. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesMatching, longTest, some } from '@kvstore/testing';
import { keyringFor } from '../../apps/recover/src/keys.ts';
import { decodeDefinition } from '../../libs/state-machine/src/definition-table.ts';
import { definitionBounds } from '../../libs/state-machine/src/ordered-keys.ts';
import { NodeProcess, root } from '../support/node-process.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { readEtcdRecords } from './etcd-records.ts';
import { readEveryDefinition } from './every-definition.ts';
import { ADMIN, senderTo } from './every-record.ts';
import {
  clockAt,
  recording,
  STORES_WITH_DEFINITIONS,
  storeSettings,
  unpackStore,
} from './fixtures.ts';
import { openStore } from './open-store.ts';
import {
  agreedFailover,
  type RegionOptions,
  startPair,
  startWithFailover,
  untilCopied,
} from './regions.ts';

const directory = directoryForEachTest();

function verifyAudit({ rest }: NodeProcess) {
  const words = ['audit', 'verify', 'audit/audit.log', '--audit-key-file', 'data/cluster-secret'];
  const login = ['--endpoints', rest, '--user', ADMIN.username, '--password-file', 'password'];
  const options = { cwd: directory.path, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(root, 'dist/cli/main.js'), ...words, ...login],
    options,
  );
  return { status, output: stdout + stderr };
}

describe.each(some(STORES_WITH_DEFINITIONS, 1))('$release, $kind', (store) => {
  const { timeMs, definitions } = recording(store);
  const { kinds, answers, regions, etcd } = definitions!;
  let options: RegionOptions;

  beforeEach(() => {
    const dataDir = directory.path;
    unpackStore(store, dataDir);
    options = { dataDir, env: clockAt(timeMs), primaryEnv: storeSettings(dataDir, store.kind) };
  });

  function start(...args: string[]): Promise<NodeProcess> {
    const { dataDir, env, primaryEnv } = options;
    return NodeProcess.start({ dataDir, args, env: { ...env, ...primaryEnv } });
  }

  test('the fixture has every kind of definition that the release declares', async () => {
    const data = join(directory.path, 'data/standalone');
    const isEncrypted = filesMatching(data, /ada@example/).length === 0;
    expect(isEncrypted).toBe(store.kind === 'encrypted');
    const flags = isEncrypted ? ['--encryption-key-file', join(directory.path, 'master.key')] : [];
    const segments = await openStore(data, await keyringFor(flags));
    const stored = Array.from(
      segments.scan(definitionBounds([])),
      ({ value }) => decodeDefinition(value).id.kind,
    );
    await segments.close();
    expect(new Set(stored)).toEqual(new Set(kinds));
  });

  test('its definitions and its records of etcd answer as they did in the release', async () => {
    const node = await start('--etcd-port', '0');
    expect(await readEveryDefinition(node.rest)).toMatchObject(answers);
    expect(await readEtcdRecords(node.etcd)).toMatchObject(etcd);
  });

  longTest()('its audit file verifies, and its anchor shows when the file is cut', async () => {
    const node = await start();
    expect(verifyAudit(node)).toMatchObject({ status: 0 });
    const file = join(directory.path, 'audit/audit.log');
    const records = readFileSync(file, 'utf8').split('\n');
    writeFileSync(file, `${records.slice(0, -10).join('\n')}\n`);
    expect(verifyAudit(node)).toEqual({ status: 1, output: expect.stringContaining('cut off') });
  });

  longTest()('its standby follows again, with the same lock at the witness', async () => {
    const { primary, standby } = await startWithFailover(options);
    expect(await agreedFailover(primary, standby)).toMatchObject(regions);
    await senderTo(primary.rest)('PUT', 'keys/new', { body: 'new' });
    await untilCopied(standby, 'new');
  });

  longTest()('the backlog of its active-active namespace reaches the other region', async () => {
    const { peer } = await startPair(options, 'partner');
    await untilCopied(peer, 'unsent', 'carts');
  });
});
