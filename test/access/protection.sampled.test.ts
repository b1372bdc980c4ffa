/** A store that has needed credentials, or that other machines reach, never serves everybody by a slip. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { longTest } from '@kvstore/testing';
import { backupCommand, runCli } from '../support/command-line.ts';
import { Member, type MemberOptions } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const TOKEN = 'the-token-of-this-store';
const PASSWORD = 'a-password-of-ann';
const AS_OWNER = { authorization: `Bearer ${TOKEN}` };
const AS_ANN = { authorization: `Basic ${btoa(`ann:${PASSWORD}`)}` };
const NEEDS_CREDENTIALS = /this store needs credentials.*auth_token_file.*KVSTORE_OPEN_ACCESS=true/;

const directory = directoryForEachTest();
let withToken: readonly string[];

beforeEach(() => {
  const file = join(directory.path, 'token');
  writeFileSync(file, TOKEN);
  withToken = ['--auth-token-file', file];
});

const optionsOf = (args: readonly string[], name = 'store'): MemberOptions => ({
  dataDir: join(directory.path, name),
  args,
});

async function during<Result>(
  options: MemberOptions,
  use: (node: Member) => Promise<Result>,
): Promise<Result> {
  const node = await Member.start(options);
  return use(node).finally(() => node.kill());
}

async function expectRefused(options: MemberOptions, message: RegExp): Promise<void> {
  const { code, output } = await Member.startFails(options);
  expect([code, output.match(/^kvstore: .*/gm)]).toEqual([1, [expect.stringMatching(message)]]);
}

const putSecret = (node: Member, headers = {}) =>
  fetch(node.url('secret'), { method: 'PUT', body: 'x', headers });
const statusOfRead = async (node: Member, headers = {}) =>
  (await fetch(node.url('secret'), { headers })).status;

async function createAdministrator(node: Member, headers = {}): Promise<void> {
  const kv = new KvClient(node.rest, { headers, timeout: '60s' });
  await kv.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
  await kv.call('UserSet', { username: 'ann', roles: ['admin'], password: PASSWORD });
  await kv.close();
}

test('a store that has run with a token does not start without, until open_access has run once', async () => {
  await during(optionsOf([]), putSecret);
  expect(await during(optionsOf(withToken), statusOfRead)).toBe(401);
  await expectRefused(optionsOf([]), NEEDS_CREDENTIALS);
  await expectRefused(optionsOf([...withToken, '--open-access', 'true']), /Remove open_access/);

  expect(await during(optionsOf(['--open-access', 'true']), statusOfRead)).toBe(200);
  expect(await during(optionsOf([]), statusOfRead)).toBe(200);
});

longTest()('stored users count as credentials, also on all interfaces', async () => {
  await during(optionsOf(withToken), async (node) => {
    await putSecret(node, AS_OWNER);
    await createAdministrator(node, AS_OWNER);
  });
  await during(optionsOf(['--host', '0.0.0.0']), async (node) => {
    expect([await statusOfRead(node), await statusOfRead(node, AS_ANN)]).toEqual([401, 200]);
  });
});

test('a node on all interfaces needs credentials or isolated_network', async () => {
  const exposed = ['--host', '0.0.0.0'];
  const remedy = /whoever reaches 0\.0\.0\.0.*auth_token_file.*KVSTORE_ISOLATED_NETWORK=true/;
  await expectRefused(optionsOf([...exposed, '--open-access', 'true']), remedy);
  expect(await during(optionsOf([...exposed, '--isolated-network', 'true']), statusOfRead)).toBe(
    404,
  );
  expect(await during(optionsOf([...exposed, ...withToken]), statusOfRead)).toBe(401);
});

longTest()(
  'the mark does not keep a store from taking its first roles from the configuration',
  async () => {
    await during(optionsOf(withToken), (node) => putSecret(node, AS_OWNER));
    const config = join(directory.path, 'guests.yaml');
    const roles = [{ name: 'visitor', permissions: ['kvstore:read'] }];
    writeFileSync(
      config,
      JSON.stringify({ roles, guest: { roles: ['visitor'], namespaces: ['default'] } }),
    );
    const withGuests = optionsOf([...withToken, '--config', config]);
    await during(withGuests, async (node) => {
      expect(await statusOfRead(node)).toBe(200);
      const kv = new KvClient(node.rest, { headers: AS_OWNER, timeout: '60s' });
      expect(await kv.call('RoleDelete', { role: 'visitor' })).toMatchObject({ existed: true });
      await kv.close();
    });
    expect(await during(withGuests, statusOfRead)).toBe(403);
    await expectRefused(optionsOf([]), NEEDS_CREDENTIALS);
  },
);

longTest()(
  'both kinds of restore keep the token and the backups, even to a point from before the token',
  async () => {
    const folder = join(directory.path, 'backups');
    mkdirSync(folder);
    const withBackups = ['--backup-folder', folder];
    const early = await during(optionsOf(withBackups), async (node) => {
      await putSecret(node);
      expect(backupCommand(node, 'now').status).toBe(0);
      const kv = new KvClient(node.rest, { timeout: '60s' });
      const { backups } = await kv.call('BackupList', {}).finally(() => kv.close());
      return ['--backup', backups?.backups?.[0]?.id ?? ''];
    });
    await during(optionsOf([...withToken, ...withBackups]), async (node) => {
      expect(backupCommand(node, 'now', '--token-file', withToken[1]!).status).toBe(0);
    });

    const dataDir = join(directory.path, 'from-files', 'data');
    const fromFiles = await runCli(['restore', '--data-dir', dataDir, ...withBackups, ...early]);
    expect(fromFiles.stderr).toContain('This store needs credentials');
    await expectRefused(optionsOf(withToken, 'from-files'), /no destination is set now/);
    await expectRefused(optionsOf(['--backup-type', 'none'], 'from-files'), NEEDS_CREDENTIALS);

    await during(optionsOf(withBackups, 'running'), async (node) => {
      expect(backupCommand(node, 'restore', '--namespace', 'default', ...early)).toMatchObject({
        status: 1,
        stderr: expect.stringContaining('the keys of this backup needed credentials') as string,
      });
      expect(await statusOfRead(node)).toBe(404);
      expect(backupCommand(node, 'restore', ...early)).toMatchObject({
        status: 0,
        stderr: expect.stringMatching(NEEDS_CREDENTIALS) as string,
      });
      expect(await statusOfRead(node)).toBe(503);
    });
    expect(
      await during(optionsOf([...withToken, ...withBackups], 'running'), (node) =>
        statusOfRead(node, AS_OWNER),
      ),
    ).toBe(200);
  },
);
