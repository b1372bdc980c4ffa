/** The commands of docs/reference/etcd-migration.md with a real etcd (`ETCD_BIN`, or in PATH), and what the import refuses. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { longTest } from '@kvstore/testing';
import { Authority } from '../../support/certificates.ts';
import { root } from '../../support/member.ts';
import type { Program } from '../../support/program.ts';
import { blocksOf, codeOf } from '../../support/quick-start.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { ETCD, ETCDCTL, startProgram, testWith } from '../programs/programs.ts';
import { ALL, CLI, Side, startImport, stopSides } from './sides.ts';

const GUIDE = readFileSync(join(root, 'docs/reference/etcd-migration.md'), 'utf8');
const LEASE = '9000000000000000001';

afterEach(stopSides);
const directory = directoryForEachTest();
const withEtcd = testWith(ETCD, ETCDCTL, join(dirname(ETCD), 'etcdutl'), 'openssl');
const longWithEtcd = withEtcd === test ? longTest() : withEtcd;

const startBoth = (...flags: string[]) =>
  Promise.all([Side.etcd(directory.path, flags), Side.store(directory.path)]);

function commandsOf(section: string): string[] {
  return blocksOf(GUIDE)
    .filter(({ heading }) => heading === section)
    .map(({ code }) => code.trim());
}

function shell(code: string, variables: Record<string, string>): Program {
  const env = { PATH: `${dirname(ETCD)}:${process.env['PATH']}`, ...variables };
  return startProgram(directory.path, ['bash', '--norc', '-ec', code], { env });
}

async function expectRefusal(program: Program, exitCode: number, cause: string): Promise<void> {
  expect([await program.exited, program.output]).toEqual([
    exitCode,
    expect.stringContaining(cause),
  ]);
}

withEtcd('keys, leases and locks move, and an old watch fails as compacted', async () => {
  const [etcd, store] = await startBoth();
  await etcd.fillLease('1', 4_200);
  for (const ID of [LEASE, '12', '11', '10']) await etcd.call('LeaseGrant', { ID, TTL: 3_600 });
  await etcd.put('lock/c', '', '12');
  await etcd.put('lock/b', '', '11');
  await etcd.put('\xff\0', 'x'.repeat(1_500_000), LEASE);
  await etcd.put('\xff'.repeat(1_024));
  const command = codeOf('docs/operate/etcd.md', 'Moving from etcd', 'sh').trim();
  const moving = shell(command.replace('kvstore', `exec ${CLI.join(' ')}`), {
    OLD: etcd.url,
    NEW: store.url,
  });
  await moving.untilPrinted('press Enter');
  await etcd.call('LeaseRevoke', { ID: 1 });
  await etcd.put('\0');
  expect(await moving.result('\n')).toContain('Switch now');

  expect(await store.content()).toEqual(await etcd.content());
  expect(await store.leases()).toEqual(['10', '11', '12', LEASE]);
  expect(await store.queue()).toEqual(await etcd.queue());
  const ours = await store.call('LeaseTimeToLive', { ID: LEASE });
  const theirs = await etcd.call('LeaseTimeToLive', { ID: LEASE });
  expect(Number(ours['TTL'])).toBeGreaterThanOrEqual(Number(theirs['TTL']) - 1);
  expect(Number(ours['TTL'])).toBeLessThan(3_598);
  expect(await store.client.keepAlive([LEASE])).toMatchObject([{ TTL: '3600' }]);
  const last = await etcd.revision();
  expect(await store.content({ ...ALL, max_mod_revision: last })).toEqual([]);
  expect(await store.isCompacted(last + 1)).toBe(true);
  expect(await store.isCompacted(await store.revision())).toBe(false);
  await expectRefusal(startImport(directory.path, etcd, store), 3, 'nothing was written');
});

longWithEtcd(
  'nothing is written beyond the limits, to the wrong side, or at the cost of history',
  async () => {
    const [etcd, store] = await startBoth('--max-request-bytes=3000000');
    await etcd.put('fine');
    await etcd.put('large', 'x'.repeat(1_600_000));
    await etcd.put('long'.padEnd(1_025, 'g'));
    const refused = startImport(directory.path, etcd, store);
    await expectRefusal(refused, 2, '"large" has 1600005 bytes');
    expect(refused.output).toContain('has 1025 bytes');
    await expectRefusal(startImport(directory.path, store, etcd), 1, 'cannot use KVStore');
    await expectRefusal(startImport(directory.path, store, store), 2, 'names a KVStore');
    expect([await etcd.revision(), await store.revision()]).toEqual([4, 2]);

    await etcd.call('DeleteRange', { ...ALL, key: btoa('l') });
    await store.put('used');
    await store.call('DeleteRange', ALL);
    await expectRefusal(startImport(directory.path, etcd, store), 1, 'Add --drop-history');
    await startImport(directory.path, etcd, store, '--drop-history').result();
    expect(await store.content()).toEqual(await etcd.content());
  },
);

longWithEtcd('a writer on either side prevents the switch', async () => {
  const [etcd, store] = await startBoth();
  const once = startImport(directory.path, etcd, store);
  while (!once.output.includes('kvstore:')) await etcd.put('busy');
  await expectRefusal(once, 3, '"busy" was written after it. Do not switch');

  const following = startImport(directory.path, etcd, store, '--follow');
  await following.untilPrinted('press Enter');
  await store.put('busy', 'too early');
  await expect(following.result('\n')).rejects.toThrow('"busy" differs');
  await expectRefusal(startImport(directory.path, etcd, store), 3, 'has the key "busy"');
});

longWithEtcd(
  'a compaction that overtakes the import loses no delete, and no place in a queue',
  async () => {
    const [etcd, store] = await startBoth();
    for (const ID of ['1', '2', '3']) {
      await etcd.call('LeaseGrant', { ID, TTL: 3_600 });
      await etcd.put(`lock/${ID}`, '', ID);
    }
    const moving = startImport(directory.path, etcd, store, '--follow');
    await moving.untilPrinted('press Enter');
    moving.child.kill('SIGSTOP');
    await etcd.call('LeaseRevoke', { ID: 3 });
    await etcd.call('DeleteRange', { key: btoa('lock/1') });
    await etcd.put('lock/1', '', '1');
    await etcd.call('Compact', { revision: await etcd.revision() });
    moving.child.kill('SIGCONT');
    expect(await moving.result('\n')).toContain('etcd has compacted');
    expect(await store.queue()).toEqual(await etcd.queue());
    expect(await store.leases()).toEqual(['1', '2']);
  },
);

longWithEtcd('leases that end during the switch do not prevent it', async () => {
  const [etcd, store] = await startBoth();
  for (let ID = 1; ID <= 300; ID++) {
    await etcd.call('LeaseGrant', { ID, TTL: 3_600 });
    await etcd.put(`events/${ID}.`, '', String(ID));
  }
  const moving = startImport(directory.path, etcd, store);
  for (let ID = 1; moving.output === ''; ID++) {
    await etcd.call('LeaseRevoke', { ID });
    await sleep(500);
  }
  expect(await moving.result()).toContain('Switch now');
  expect(await store.content()).toEqual(expect.arrayContaining(await etcd.content()));
  expect(await store.content()).toHaveLength((await store.leases()).length);
  for (const ID of await store.leases()) {
    expect(await store.call('LeaseTimeToLive', { ID })).toMatchObject({ grantedTTL: '3600' });
  }
});

longWithEtcd('both sides may require TLS, a client certificate and a user', async () => {
  const authority = new Authority(directory.path, 'ca');
  const server = authority.issue('server', { name: 'server', names: 'IP:127.0.0.1' });
  authority.issue('client', { name: 'client', use: 'clientAuth' });
  const password = 'correct-horse-battery-staple-0123456789';
  writeFileSync(join(directory.path, 'secret'), password, { mode: 0o600 });
  const flags =
    '--cert-file=server.crt --key-file=server.key --trusted-ca-file=ca.crt --client-cert-auth';
  const etcd = await Side.etcd(directory.path, flags.split(' '), 'https');
  const env = {
    KVSTORE_TLS_CERT_FILE: server.certFile,
    KVSTORE_TLS_KEY_FILE: server.keyFile,
    KVSTORE_AUTH_TOKEN_FILE: join(directory.path, 'secret'),
  };
  const store = await Side.store(directory.path, env, 'https');
  const etcdctl = (line: string) =>
    shell(
      `etcdctl --endpoints ${etcd.url} --cacert ca.crt --cert client.crt --key client.key --dial-timeout 1m --command-timeout 1m ${line}`,
      {},
    ).result();
  const setup = [
    `put a 1 --lease ${(await etcdctl('lease grant 3600')).split(' ')[1]}`,
    'user add root:root',
    `user add ann:${password}`,
    'role add reader',
    "role grant-permission reader read '' --prefix",
    'user grant-role ann reader',
    'auth enable',
  ];
  for (const line of setup) await etcdctl(line);
  const run = (line: string) =>
    startImport(
      directory.path,
      etcd,
      store,
      ...`--ca-file ca.crt --token-file secret ${line}`.split(' '),
    );
  const tls = '--etcd-ca-file ca.crt --etcd-cert-file client.crt --etcd-key-file client.key';
  const user = '--etcd-user ann --etcd-password-file secret';
  await expectRefusal(run(user), 4, 'certificate');
  await expectRefusal(run(tls), 1, 'permission denied');

  const moving = run(`${tls} ${user} --follow -o json`);
  await moving.untilPrinted('press Enter');
  await etcd.restart();
  await etcdctl('--user root:root put b 2');
  expect(await moving.result('\n')).toContain('{"keys":2,"leases":1,');
  expect(moving.output).not.toContain('Warning');
});

longWithEtcd('the way back leaves no leased key behind, and revisions do not go back', async () => {
  const [etcd, store] = await startBoth();
  // Deleting these keys in one revision would exceed the 2 MiB that make-mirror can send.
  await store.fillLease('1', 2_200, 1_000);
  await store.put('-a "b\'\n\xfe', '', '1');
  await store.put('\xff', 'x'.repeat(1_500_000));
  const [bump, mirror, revoke, compare] = commandsOf('Moving back');
  const run = (code = 'false') =>
    shell(code, { NEW: store.url, BACK: etcd.url, ETCDCTL_DIAL_TIMEOUT: '1m' });
  await run(bump).result();
  await etcd.restart(
    /Restart etcd with `(.*?)`/.exec(GUIDE)?.[1]?.split(' ').concat('--unsafe-no-fsync'),
  );
  const copying = run(`exec ${mirror}`);
  await copying.until(
    'it has copied',
    async () => (await etcd.content({ key: btoa('\xff') })).length > 0,
  );
  await expect(run(compare).result()).rejects.toThrow();
  await run(revoke).result();
  await copying.until('both are equal', async () => (await run(compare).exited) === 0);
  expect(await etcd.content()).toEqual(await store.content());
  expect(await etcd.isCompacted((await store.revision()) + 1)).toBe(true);
});

longWithEtcd(
  'small values are read in large pages, and large values after them arrive too',
  async () => {
    const [etcd, store] = await startBoth();
    await etcd.fillLease('1', 5_200);
    for (let n = 0; n < 25; n++) await etcd.put(`secrets/${n}`, 'x'.repeat(1_500_000));
    await startImport(directory.path, etcd, store).result();
    const metrics = await (await fetch(`${etcd.url}/metrics`)).text();
    expect(Number(/^etcd_mvcc_range_total (\d+)/m.exec(metrics)?.[1])).toBeLessThan(150);
    expect(await store.content()).toEqual(await etcd.content());
  },
);

longWithEtcd('an early Enter gets a note, and a closed input gets no prompt', async () => {
  const [etcd, store] = await startBoth();
  const command = `${CLI.join(' ')} import --from-etcd ${etcd.url} --endpoints ${store.url} --follow`;
  const moving = shell(`exec ${command} <<< ''`, {});
  await moving.untilPrinted('being copied. Standard input is closed');
  expect(moving.output).toContain('Enter is ignored');
  expect(moving.output).not.toContain('press Enter');
});
