/** The audit log of real processes, and `kvstore audit verify`. */
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually, longTest, some } from '@kvstore/testing';
import { isAlive } from '../../apps/supervisor/src/cli/cluster-command.test-support.ts';
import { linesIn } from '../../libs/gateway/audit/src/audit.test-support.ts';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { CLI_MAIN, kvstore } from '../support/command-line.ts';
import { killLeftovers, Member, root } from '../support/member.ts';
import { hasRsyslog, startRsyslog } from '../support/peers/rsyslog.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { fillDisk, mountTmpfs } from '../support/host/tmpfs.ts';

const ends: (() => unknown)[] = [];
let folder: string;

beforeEach(() => {
  const directory = temporaryDirectory();
  folder = directory.path;
  ends.push(() => directory.remove());
});
afterEach(async () => {
  await killLeftovers();
  for (const end of ends.splice(0).reverse()) await end();
});

function configure(destinations: readonly object[], more: object = {}): string {
  const audit = {
    events: ['admin_operations', 'data_access'],
    anchor_interval: '1s',
    destinations,
  };
  const path = join(folder, 'kvstore.yaml');
  writeFileSync(path, JSON.stringify({ audit: { ...audit, ...more } }));
  return path;
}

/** Runs `kvstore audit verify` with the cluster secret as the key. */
function verify(...words: readonly string[]): Promise<{ code: unknown; output: string }> {
  const line = [CLI_MAIN, 'audit', 'verify', ...words];
  const env = { KVSTORE_AUDIT_KEY_FILE: 'data/cluster-secret' };
  return new Promise((resolve) => {
    execFile(process.execPath, line, { cwd: folder, env }, (error, out, notices) =>
      resolve({ code: error?.code ?? 0, output: out + notices }),
    );
  });
}

async function untilAnchored(kv: KvClient, chains: number, seq: number): Promise<void> {
  await eventually(`${chains} chains are anchored`, async () => {
    const { anchors = [] } = await kv.call('AuditAnchors', {}).catch(() => ({ anchors: [] }));
    return anchors.filter((anchor) => (anchor.seq ?? 0) >= seq).length >= chains;
  });
}

longTest()('files from before a recovery verify after the old data is deleted', async () => {
  configure([{ type: 'file', path: 'logs/audit.log' }]);
  await (await Member.start({ dataDir: folder })).stop();
  const { output } = await kvstore('', 'recover', '--data-dir', join(folder, 'data'), '--yes');
  expect(output).toContain('remove `join`');
  rmSync(join(folder, 'data/before-recovery'), { recursive: true });
  await (await Member.start({ dataDir: folder })).stop();
  expect(await verify('logs/audit.log', '--offline')).toEqual({
    code: 0,
    output: expect.stringContaining('records are intact'),
  });
});

test('a node anchors its audit file in the store, so that truncation is detected', async () => {
  configure([{ type: 'file', path: 'logs/audit.log' }]);
  const node = await Member.start({ dataDir: folder });
  const kv = new KvClient(node.rest, { timeout: '60s' });
  await kv.put('greeting', 'hello');
  await untilAnchored(kv, 1, 3);
  const lines = readFileSync(join(folder, 'logs/audit.log'), 'utf8').split('\n');
  expect(JSON.parse(lines[2]!)).toMatchObject({ operation: 'Put', keys: ['greeting'], seq: 3 });
  writeFileSync(join(folder, 'cut.log'), `${lines.slice(0, 2).join('\n')}\n`);
  expect(await verify('cut.log', '--endpoints', node.rest, '--timeout', '60s')).toEqual({
    code: 1,
    output: expect.stringMatching(/its end was cut off. Missing: records? 3/),
  });
});

test.each(some(['SIGHUP', 'SIGUSR1'], 1))(
  'without a terminal, %s reopens a renamed file, and a deleted one is reported',
  async (signal) => {
    const path = join(folder, 'audit.log');
    configure([{ type: 'file', path }]);
    const node = await Member.start({ dataDir: folder });
    const untilWritten = () => eventually('the file has records', () => linesIn(path).length > 0);
    await untilWritten();
    renameSync(path, `${path}.1`);
    process.kill(node.pid, signal);
    await untilWritten();
    await new KvClient(node.rest, { timeout: '60s' }).put('served', 'a');
    expect(await verify(path, `${path}.1`, '--offline')).toMatchObject({ code: 0 });
    rmSync(path);
    expect(await node.stop()).toBe(0);
    expect(await verify(path, '--offline')).toEqual({
      code: 1,
      output: expect.stringContaining('the file before this one was deleted'),
    });
  },
);

const hasScript = spawnSync('script', ['--version']).status === 0;

(hasScript ? describe : describe.skip)('in a terminal (script of util-linux in PATH)', () => {
  longTest()('a node stops gracefully when the terminal is closed', async () => {
    const path = join(folder, 'audit.log');
    configure([{ type: 'file', path }]);
    const terminal = await Member.start({
      dataDir: folder,
      program: ['script', '-qc', 'echo $$ > pid; exec "$NODE" "$MAIN"', '/dev/null'],
      env: { NODE: process.execPath, MAIN: join(root, 'dist/standalone/main.js') },
    });
    await terminal.kill();
    await eventually('the stop is recorded', () => linesIn(path).join().includes('"stop"'));
    const pid = Number(readFileSync(join(folder, 'pid'), 'utf8'));
    await eventually('it has exited', () => !isAlive(pid));
  });
});

longTest()('the file is intact after a kill and a stop, with a key of its own', async () => {
  writeFileSync(join(folder, 'key'), 'a key of sixteen characters\r\n');
  configure([{ type: 'file', path: 'audit.log' }], { key_file: 'key' });
  const killed = await Member.start({ dataDir: folder });
  await untilAnchored(new KvClient(killed.rest), 1, 3);
  await killed.kill();
  const env = { KVSTORE_AUDIT_ANCHOR_INTERVAL: '1h' };
  const stopped = await Member.start({ dataDir: folder, env });
  await new KvClient(stopped.rest).put('last', 'a');
  expect(await stopped.stop()).toBe(0);
  const node = await Member.start({
    dataDir: folder,
    env: { KVSTORE_AUDIT_ENABLED: 'false' },
  });
  const words = ['audit.log', '--endpoints', node.rest];
  const { code, output } = await verify(...words, '--audit-key-file', 'key', '-o', 'json');
  expect([code, JSON.parse(output)]).toMatchObject([
    0,
    { faults: [], chains: [{ first: 1 }, { last: 4, anchored: 4 }] },
  ]);
  expect(await verify(...words)).toEqual({
    code: 1,
    output: expect.stringContaining('need the key'),
  });
});

longTest().each(eachLayout({ inCi: 'services' }))(
  '%s: each gateway has its file and its anchor',
  async (layout) => {
    const logs = join(folder, 'logs');
    const env = { KVSTORE_CONFIG: configure([{ type: 'file', path: join(logs, 'audit.log') }]) };
    const cluster = await Cluster.start({ dataDir: join(folder, 'data'), layout, env });
    ends.push(() => cluster.stop());
    const { gateways } = cluster.file;
    for (const { name, http } of gateways) await new KvClient(http).put(`by-${name}`, 'a');
    await untilAnchored(new KvClient(cluster.http), gateways.length, 3);
    const files = gateways.map(({ name }) => `audit.${name}.log`);
    expect(readdirSync(logs).filter((name) => !name.startsWith('.'))).toEqual(files);
    const paths = files.map((name) => join(logs, name));
    expect(paths.map((path) => readFileSync(path, 'utf8').match(/by-[\w-]+/g))).toEqual(
      gateways.map(({ name }) => [`by-${name}`]),
    );
    expect(await verify(...paths, '--endpoints', cluster.http.join())).toEqual({
      code: 0,
      output: expect.stringMatching(/\d+ records are intact\n$/),
    });
    const one = [paths[0]!, '--endpoints', cluster.http.join()];
    expect(await verify(...one)).toMatchObject({ code: gateways.length > 1 ? 1 : 0 });
    expect(await verify(...one, '--gateway', gateways[0]!.name)).toMatchObject({ code: 0 });
  },
  120_000,
);

longTest()(
  'on a full disk keys are served, changes of the cluster refused, and drops counted',
  async () => {
    const logs = join(folder, 'logs');
    mkdirSync(logs);
    ends.push(mountTmpfs(logs, 'size=1m').unmount);
    await fillDisk(join(logs, 'ballast'));
    configure([{ type: 'file', path: join(logs, 'audit.log'), queue_size: '64KB' }]);
    const node = await Member.start({ dataDir: folder });
    const kv = new KvClient(node.rest, { retry: false, timeout: '60s' });
    const key = 'k'.repeat(1_000);
    for (let n = 0; n < 50; n++) {
      await kv.put(key, `${n}`);
      expect((await kv.get(key))?.text()).toBe(`${n}`);
    }
    const change = () => kv.call('SetRetention', { age_seconds: 600, revisions: 0 });
    await expect(change()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    const metrics = await node.metricsPage();
    expect(metrics).toMatch(/^kvstore_audit_failing\S+ 1$/m);
    const dropped = Number(/^kvstore_audit_dropped_total\S+ (\d+)$/m.exec(metrics)?.[1]);

    rmSync(join(logs, 'ballast'));
    await eventually('the change is recorded', () => change().then(Boolean, () => false));
    await node.stop();
    const written = readFileSync(join(logs, 'audit.log'), 'utf8').split(key).length - 1;
    expect([dropped > 0, written + dropped]).toEqual([true, 100]);
    const { output } = await verify('logs/audit.log', '--offline');
    expect(output).toMatch(new RegExp(`records are intact\\n.*${dropped} more were dropped`));
  },
);

(hasRsyslog ? describe : describe.skip)('with rsyslog (rsyslogd in PATH)', () => {
  longTest()('it receives every record over UDP, TCP and TLS, and its files verify', async () => {
    const rsyslog = await startRsyslog(folder);
    ends.push(rsyslog.stop);
    configure(
      Object.entries(rsyslog.ports).map(([transport, port]) => ({
        type: 'syslog',
        facility: 'LOG_AUTH',
        severity: 'LOG_INFO',
        address: `${transport}://127.0.0.1:${port}`,
        ...(transport === 'tls' && { ca_file: rsyslog.caFile }),
      })),
    );
    const node = await Member.start({ dataDir: folder });
    const kv = new KvClient(node.rest, { timeout: '60s' });
    const keys = Array.from({ length: 1_000 }, (_, n) => `${n}/${'я'.repeat(500)}`);
    await kv.call('BatchGet', { keys });
    await kv.put('last', 'a');
    await node.stop();
    for (const transport of Object.keys(rsyslog.ports)) {
      await eventually(`all has come by ${transport}`, () =>
        rsyslog.received(transport).includes('"stop"'),
      );
      expect(rsyslog.received(transport)).toMatch(
        /^auth\.info kvstore audit \{.*"key_count":1000/m,
      );
      expect(await verify(rsyslog.fileOf(transport), '--offline')).toEqual({
        code: 0,
        output: expect.stringContaining('4 records are intact'),
      });
    }
  });
});
