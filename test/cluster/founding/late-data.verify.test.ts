/** All disks are lost, the nodes run again and wait, and only then does the operator bring data. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { RESTORING_FOLDER, STANDALONE_FOLDER } from '@kvstore/config';
import { eventually } from '@kvstore/testing';
import { runCli } from '../../support/command-line.ts';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Machine } from './machine.ts';
import { type Way, WAYS } from './ways.ts';

const directory = directoryForEachTest();
const backupFolder = (): string => join(directory.path, 'backups');
const START: Way = WAYS['start with init'];
let machines: readonly [Machine, Machine, Machine];

beforeEach(async () => {
  machines = await Machine.three(directory.path);
});
afterEach(async () => {
  await Promise.all(machines.map((machine) => machine.kill()));
});

const init = ({ url }: Machine) => runCli(['init', '--endpoints', url, '--timeout', '2m']);
const restoreInto = ({ dataDir }: Machine) =>
  runCli(['restore', '--data-dir', dataDir, '--backup-folder', backupFolder()]);
const refusal = (text: string) => ({ stderr: expect.stringContaining(text) as string });

/** Leaves a backup and a data directory with the key `kept`, and returns that directory. */
async function formerStore(): Promise<string> {
  mkdirSync(backupFolder());
  const env = { KVSTORE_BACKUP_FOLDER: backupFolder() };
  const node = await Member.start({ dataDir: directory.path, env });
  await fetch(node.url('kept'), { method: 'PUT', body: 'the value' });
  await runCli(['backup', 'now', '--endpoints', node.rest, '--timeout', '2m']);
  await node.stop();
  return join(directory.path, 'data');
}

async function startAll(way: Way): Promise<void> {
  for (const machine of machines) machine.start(way.command(machine, machines));
  for (const machine of machines) await untilLogged(machine, 'run kvstore init once to found');
}

function untilLogged(machine: Machine, text: string): Promise<void> {
  const what = () => `machine ${machine.number} logs "${text}":\n${machine.output}`;
  return eventually(what, () => machine.output.includes(text), 120_000);
}

function untilThreeVote(): Promise<void> {
  return eventually('three vote', async () => (await machines[0].voters()).length === 3, 120_000);
}

test.each([
  ['restored', (machine: Machine) => restoreInto(machine)],
  ['copied', (machine: Machine, from: string) => cp(from, machine.dataDir, { recursive: true })],
])(
  'data that is %s under a waiting node stops init, and serves after a restart',
  async (_, bring) => {
    const former = await formerStore();
    await startAll(START);
    const [, holder] = machines;
    await bring(holder, former);

    for (const machine of machines) {
      await expect(init(machine)).rejects.toMatchObject(refusal('restart'));
      await untilLogged(machine, 'restart');
    }

    await holder.kill();
    const { app, env } = START.command(holder, machines);
    holder.start({ app, env: { ...env, KVSTORE_BACKUP_TYPE: 'none' } });
    await untilThreeVote();
    for (const machine of machines) {
      await eventually(`machine ${machine.number} has the key`, async () => {
        return (await machine.ask('GET', 'keys/kept')).text === 'the value';
      });
    }
  },
);

test('an unfinished restore stops init until its folder is removed', async () => {
  await startAll(START);
  const [first, second] = machines;
  const unfinished = join(second.dataDir, RESTORING_FOLDER);
  mkdirSync(unfinished, { recursive: true });
  await expect(init(second)).rejects.toMatchObject(refusal('a restore into'));
  await expect(init(first)).rejects.toMatchObject(refusal(second.url));

  rmSync(unfinished, { recursive: true });
  await init(first);
  await untilThreeVote();
});

test('a waiting node that has received data does not join another store', async () => {
  await formerStore();
  const [founder, holder] = machines;
  holder.start(START.command(holder, machines));
  await untilLogged(holder, 'this node has no store');
  await restoreInto(holder);

  founder.start({ app: 'standalone', env: { KVSTORE_LINK_PORT: '0' } });
  await untilLogged(holder, 'another store');
  expect(readdirSync(holder.dataDir)).toEqual(['.gitignore', STANDALONE_FOLDER]);
  expect(holder.isRunning).toBe(true);
});

test('a restore refuses the directory of a waiting kvstore node', async () => {
  await formerStore();
  await startAll(WAYS['node with init']);
  await expect(restoreInto(machines[1])).rejects.toMatchObject(refusal('NOT_EMPTY'));
});
