/** A gateway and a backup service keep running while their store is lost and a new one is founded. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort, NatsServer } from '@kvstore/testing';
import { kvstore } from '../support/command-line.ts';
import { type App, killLeftovers, Member } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const WAIT_MS = 120_000;
const directory = temporaryDirectory();
const path = (...names: readonly string[]): string => join(directory.path, ...names);

afterAll(async () => {
  await killLeftovers();
  await NatsServer.endAll();
  directory.remove();
});

/** The content of each file below `folder`. */
function filesIn(folder: string): Record<string, string> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((each) => each.isFile()).map((f) => join(f.parentPath, f.name));
  return Object.fromEntries(files.map((file) => [file, readFileSync(file, 'base64')]));
}

test('the gateway and the backup service follow the new store, which gets its own users and backups, and restores the old one', async () => {
  const nats = await NatsServer.start({ jetstream: true });
  const port = await freePort();
  const http = `http://127.0.0.1:${port}`;
  const start = (app: App, dataDir: string, env = {}) =>
    Member.launch({
      dataDir: path(dataDir),
      app,
      ports: { http: port },
      env: {
        KVSTORE_CLUSTER_SECRET: 'the secret of this test cluster',
        KVSTORE_INITIAL_CLUSTER: 'node-1',
        KVSTORE_NATS_URL: nats.url,
        ...(app === 'backup' && { KVSTORE_BACKUP_FOLDER: path('backups') }),
        ...env,
      },
    });
  const startStore = () => [start('consensus', 'node'), start('storage', 'node')];
  async function run(...words: readonly string[]): Promise<string> {
    const { code, output } = await kvstore(http, ...words, '--timeout=2m');
    expect({ code, output }).toEqual({ code: 0, output });
    return output;
  }
  const backUp = async (): Promise<string> =>
    (JSON.parse(await run('backup', 'now', '--output=json')) as { id: string }).id;
  const statusOfRead = () =>
    fetch(`${http}/api/v1/keys/a`).then(
      ({ status }) => status,
      () => undefined,
    );

  mkdirSync(path('backups'));
  const oldStore = startStore();
  const [gateway, backup] = [start('gateway', 'gateway'), start('backup', 'backup')];
  await backup.untilLogged('backup serves');
  await run('put', 'a', 'old');
  const oldBackup = await backUp();
  const oldId = /"cluster_id":"([^"]+)"/.exec(backup.output)![1]!;
  writeFileSync(path('password'), 'the password of ann');
  await run('role', 'set', 'admin', 'kvstore:*', 'cluster:*', 'backup:*');
  await run('user', 'set', 'ann', '--role=admin', `--new-password-file=${path('password')}`);
  expect(await statusOfRead()).toBe(401);

  await Promise.all(oldStore.map((each) => each.kill()));
  rmSync(path('node'), { recursive: true });
  startStore();
  await backup.untilLogged('"stopped"', WAIT_MS);
  const oldFiles = filesIn(path('backups', oldId));
  const isOpen = async () => (await statusOfRead()) === 404;
  await eventually('the users of the old store are forgotten', isOpen, WAIT_MS);

  await backUp();
  expect(await run('backup', 'list')).not.toContain(oldBackup);
  expect(await run('backup', 'restore', `--backup=${oldBackup}`)).toContain(oldId);
  // The old store had a user, so its restore closes a gateway without credentials.
  await eventually('the gateway is closed', async () => (await statusOfRead()) === 503);
  const opening = { KVSTORE_OPEN_ACCESS: 'true', KVSTORE_HTTP_PORT: '0' };
  start('gateway', 'opener', { ...opening, KVSTORE_GATEWAY_NAME: 'opener' });
  await eventually('the gateway is open', async () => (await statusOfRead()) === 200);
  expect(await run('get', 'a')).toContain('old');
  expect(await run('backup', 'verify')).toContain('restorable');
  expect(filesIn(path('backups', oldId))).toEqual(oldFiles);
  expect([gateway.isRunning, backup.isRunning]).toEqual([true, true]);
  expect(backup.output.split('"stopped"')[1]).not.toContain('"level":"error"');
}, 400_000);
