/** The runs that are recorded: each brings about faults in a real cluster, for as long as their alerts need. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Authority } from '@kvstore/tls/authority';
import { eventually } from '@kvstore/testing';
import type { ClusterProcess } from '../support/cluster-process.ts';
import { foundApart } from '../support/found-apart.ts';
import { freePort } from '../support/free-port.ts';
import { NodeProcess } from '../support/node-process.ts';
import { fillDisk, mountTmpfs } from '../support/tmpfs.ts';
import { Vault } from '../support/vault.ts';

type Variables = Readonly<Record<string, string>>;

export interface Scenario {
  /** The alerts that have to fire, without `KVStore`. If there is none, no alert may. */
  readonly causes: readonly string[];
  readonly args: readonly string[];
  readonly minutes: number;
  /** Returns variables for the cluster. `folder` is empty; the data will be in `data` below it. */
  readonly prepare?: (
    folder: string,
    later: (undo: () => void) => void,
  ) => Variables | Promise<Variables>;
  /** Called after half a minute without a fault. */
  readonly strike?: (cluster: ClusterProcess, folder: string) => Promise<void> | void;
}

const DAY_MS = 86_400_000;
const ONE = ['--layout', 'nodes', '--nodes', '1'];
/** With a nats-server the backup service is a process, which can be stopped by itself. */
const ONE_AND_BACKUP = [...ONE, '--nats', '1'];
const THREE = ['--layout', 'nodes'];

/** Of `lost-source`. */
let source: NodeProcess;

function withBackups(folder: string): Record<string, string> {
  mkdirSync(join(folder, 'backups'));
  return { KVSTORE_BACKUP_FOLDER: join(folder, 'backups') };
}

function withBackupCopy(folder: string): Record<string, string> {
  mkdirSync(join(folder, 'copies'));
  return { ...withBackups(folder), KVSTORE_BACKUP_COPY_FOLDER: join(folder, 'copies') };
}

async function followers(cluster: ClusterProcess): Promise<readonly [string, string]> {
  const leader = await cluster.leader();
  return cluster.names('node').filter((name) => name !== leader) as [string, string];
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  quiet: {
    causes: [],
    args: [],
    minutes: 10,
    prepare: withBackupCopy,
  },
  'slow-disk': {
    causes: ['SlowDisk', 'HighLatency'],
    args: ONE,
    minutes: 7,
    strike: (_, folder) => writeFileSync(join(folder, 'disk'), '150'),
  },
  'lost-leader': {
    causes: ['LeaderElection', 'ProcessDown', 'MemberSilent', 'FollowerLags'],
    args: [...THREE, '--no-restart'],
    minutes: 8,
    strike: async (cluster) => cluster.kill(await cluster.leader()),
  },
  'lost-majority': {
    causes: ['NoLeader', 'HighErrorRate'],
    args: [...THREE, '--no-restart'],
    minutes: 4,
    strike: async (cluster) => cluster.kill(...(await followers(cluster))),
  },
  'second-store': {
    causes: ['OtherStore'],
    args: THREE,
    minutes: 1.5,
    async strike(cluster) {
      await cluster.command('stop', 'node-3');
      for (const part of ['consensus', 'storage']) {
        foundApart(join(cluster.dataDir, 'node-3', part, 'identity.json'));
      }
      await cluster.startAgain('node-3');
    },
  },
  'full-disk': {
    causes: ['CapacityWarning', 'CapacityCritical', 'DiskFull'],
    args: ONE,
    minutes: 9,
    prepare(folder, later) {
      const disk = join(folder, 'data/node-1');
      mkdirSync(disk, { recursive: true });
      later(mountTmpfs(disk, 'size=200m').unmount);
      return {};
    },
    async strike(cluster, folder) {
      const disk = join(folder, 'data/node-1');
      const { blocks, bfree, bsize } = statfsSync(disk);
      writeFileSync(
        join(disk, 'ballast'),
        Buffer.alloc((bfree - Math.floor(0.18 * blocks)) * bsize),
      );
      await pause(6 * 60_000);
      fillDisk(join(disk, 'ballast'));
      const put = { method: 'PUT', body: Buffer.alloc(300_000, 1) };
      while ((await fetch(`${cluster.http[0]}/api/v1/keys/large`, put)).ok);
    },
  },
  'full-quota': {
    causes: ['QuotaNearlyFull'],
    args: ONE,
    minutes: 2.5,
    async strike(cluster) {
      const api = `${cluster.http[0]}/api/v1`;
      await fetch(`${api}/admin/quotas/default`, { method: 'PUT', body: '{"bytes":1000}' });
      await fetch(`${api}/keys/large`, { method: 'PUT', body: 'x'.repeat(850) });
    },
  },
  'lost-witness': {
    causes: ['WitnessLost', 'PrimaryFenced'],
    args: ONE,
    minutes: 1.5,
    prepare: async () => ({
      KVSTORE_MIRROR_PEER: `http://127.0.0.1:${await freePort()}`,
      KVSTORE_FAILOVER_WITNESS: `http://localhost:${await freePort()}`,
    }),
  },
  'lost-receiver': {
    causes: ['SinkFails', 'SinkLags', 'SinkLost'],
    args: ONE,
    minutes: 2.5,
    async prepare() {
      const secret = `whsec_${randomBytes(32).toString('base64')}`;
      const url = `http://127.0.0.1:${await freePort()}`;
      const destinations = [{ name: 'gone', type: 'webhook', url, secret }];
      return { KVSTORE_SINK_DESTINATIONS: JSON.stringify(destinations) };
    },
    async strike(cluster, folder) {
      const add = { method: 'PUT', body: '{"destination":"gone"}' };
      await fetch(`${cluster.http[0]}/api/v1/admin/sinks/search`, add);
      await pause(2_000);
      writeFileSync(join(folder, 'clock'), String(DAY_MS / 24));
      await pause(95_000);
      writeFileSync(join(folder, 'clock'), String(2 * DAY_MS));
    },
  },
  'lost-source': {
    causes: ['MirrorLags'],
    args: ONE,
    minutes: 2.5,
    async prepare(folder, later) {
      mkdirSync(join(folder, 'source'));
      source = await NodeProcess.start({ dataDir: join(folder, 'source') });
      later(() => void source.kill());
      return { KVSTORE_MIRROR_PEER: source.rest };
    },
    async strike(cluster) {
      const api = `${cluster.http[0]}/api/v1/admin/mirror`;
      await fetch(`${api}/demote`, { method: 'POST', body: '{}' });
      await fetch(`${api}/follow`, { method: 'POST', body: '{"discard":true}' });
      await source.kill();
    },
  },
  'forced-promotion': {
    causes: ['SinkNeedsResync', 'TwoPrimaries'],
    args: ONE,
    minutes: 2,
    // It has no peer of its own, so it never learns of the promotion.
    async prepare(folder, later) {
      mkdirSync(join(folder, 'primary'));
      const primary = await NodeProcess.start({ dataDir: join(folder, 'primary') });
      later(() => void primary.kill());
      const add = { method: 'PUT', body: '{"destination":"pull"}' };
      await fetch(`${primary.rest}/api/v1/admin/sinks/search`, add);
      return { KVSTORE_MIRROR_PEER: primary.rest };
    },
    async strike(cluster) {
      const post = (verb: string, body: string) =>
        fetch(`${cluster.http[0]}/api/v1/admin/mirror/${verb}`, { method: 'POST', body });
      await post('demote', '{}');
      await post('follow', '{"discard":true}');
      while (!(await post('promote', '{"force":true}')).ok) await pause(500);
    },
  },
  'bad-machines': {
    causes: ['Restarts', 'DataDamaged', 'ClockSkew', 'OpenFiles'],
    args: THREE,
    minutes: 5,
    async strike(cluster, folder) {
      const [crashing, other] = await followers(cluster);
      writeFileSync(join(folder, `clock-${other}`), '3600000');
      const { pid } = cluster.member(other);
      const limit = readdirSync(`/proc/${pid}/fd`).length + 8;
      execFileSync('prlimit', ['--pid', String(pid), `--nofile=${limit}`]);
      await cluster.command('stop', crashing);
      const manifest = join(cluster.dataDir, crashing, 'storage/g0/manifest.db');
      writeFileSync(
        manifest,
        readFileSync(manifest).map((byte, i) => (i > 100 ? ~byte : byte)),
      );
      await cluster.startAgain(crashing);
      for (let kills = 0; kills < 3; kills++) {
        await pause(45_000);
        await cluster.kill(crashing);
      }
    },
  },
  'lost-backups': {
    causes: ['BackupFails', 'BackupTooOld', 'BackupLogLags'],
    args: ONE_AND_BACKUP,
    minutes: 6.5,
    // The clock stands for two days without a backup: to Prometheus, the first one is as old.
    prepare(folder) {
      writeFileSync(join(folder, 'clock'), String(-2 * DAY_MS));
      return withBackups(folder);
    },
    async strike(cluster, folder) {
      rmSync(join(folder, 'backups'), { recursive: true, maxRetries: 5 });
      writeFileSync(join(folder, 'backups'), '');
      await fetch(`${cluster.http[0]}/api/v1/admin/backup`, { method: 'POST' });
    },
  },
  'lost-token': {
    causes: ['GatewayOpen'],
    args: THREE,
    minutes: 3,
    prepare(folder) {
      writeFileSync(join(folder, 'token'), 'token-of-the-cluster');
      return { KVSTORE_AUTH_TOKEN_FILE: join(folder, 'token') };
    },
    async strike(cluster, folder) {
      writeFileSync(join(folder, 'no-token-node-2'), '1');
      await cluster.kill('node-2');
    },
  },
  'lost-vault': {
    causes: ['MasterKeyUnavailable', 'MasterKeysDiffer'],
    args: THREE,
    minutes: 3,
    // One node has a key file in place of Vault. The others lose their token.
    async prepare(folder, later) {
      const vault = await Vault.start(folder);
      later(() => void vault.stop());
      writeFileSync(join(folder, 'key-node-2'), randomBytes(32));
      return vault.variables;
    },
    strike: (_, folder) => writeFileSync(join(folder, 'vault-token'), 'revoked'),
  },
  'unmounted-backups': {
    causes: ['BackupPlaceLost'],
    args: ONE_AND_BACKUP,
    minutes: 2.5,
    prepare(folder, later) {
      const variables = withBackups(folder);
      later(mountTmpfs(join(folder, 'backups'), 'size=50m').unmount);
      return variables;
    },
    strike: (_, folder) => void execFileSync('umount', ['-l', join(folder, 'backups')]),
  },
  'lost-backup-copy': {
    causes: ['BackupCopyFails', 'BackupNotRestorable'],
    args: ONE,
    minutes: 3,
    prepare: withBackupCopy,
    strike: (_, folder) => renameSync(join(folder, 'copies'), join(folder, 'gone')),
  },
  'put-back-data': {
    causes: ['BackupForked', 'BackupStopped'],
    args: ONE_AND_BACKUP,
    minutes: 6,
    prepare: withBackups,
    async strike(cluster, folder) {
      const [data, old] = [join(cluster.dataDir, 'node-1'), join(folder, 'old')];
      const { pid } = cluster.member('node-1');
      process.kill(Number(pid), 'SIGSTOP');
      cpSync(data, old, { recursive: true });
      process.kill(Number(pid), 'SIGCONT');
      await pause(15_000);
      await cluster.command('stop', 'node-1');
      rmSync(data, { recursive: true });
      renameSync(old, data);
      await cluster.startAgain('node-1');
      await eventually('another history has begun', async () =>
        /^kvstore_backup_fork_timestamp_seconds [1-9]/m.test(
          await cluster.metrics('backup-1').catch(() => ''),
        ),
      );
      await pause(30_000);
      await cluster.command('stop', 'backup-1');
    },
  },
  'full-audit-disk': {
    causes: ['AuditFails', 'AuditDropped'],
    args: ONE,
    minutes: 2.5,
    prepare(folder, later) {
      mkdirSync(join(folder, 'audit'));
      later(mountTmpfs(join(folder, 'audit'), 'size=1m').unmount);
      const file = { type: 'file', path: join(folder, 'audit/audit.log'), queue_size: '64KB' };
      return {
        KVSTORE_AUDIT_EVENTS: 'data_access',
        KVSTORE_AUDIT_DESTINATIONS: JSON.stringify([file]),
      };
    },
    strike: (_, folder) => fillDisk(join(folder, 'audit/ballast')),
  },
  'old-certificate': {
    causes: ['CertificateEnds'],
    args: ONE,
    minutes: 2,
    prepare(folder) {
      const authority = Authority.open(join(folder, 'tls'), 'old', Date.now() - 360 * DAY_MS);
      const { certFile, keyFile } = authority.keep('server', {
        name: 'server',
        hosts: ['127.0.0.1'],
      });
      return { KVSTORE_TLS_CERT_FILE: certFile, KVSTORE_TLS_KEY_FILE: keyFile };
    },
  },
};
