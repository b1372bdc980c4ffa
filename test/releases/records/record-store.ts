/**
 * Lets a release write a store, and records what it answers. The store has segments, a backup, archived log after it, and
 * writes that only its log has, because it is killed.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import { NOTE_FOLDERS, readAuthors, writeAuthorsAndRanges } from './authors-and-ranges.ts';
import { backUp, untilArchived } from './backups.ts';
import { readClaims, writeClaimsAndWork } from './claims-and-work.ts';
import {
  advanceRevision,
  IMPORTED_LEASES,
  importLease,
  readEtcdRecords,
  readImportedLeases,
  writeEtcdRecords,
} from './etcd-records.ts';
import { readEveryDefinition, writeEveryDefinition } from './every-definition.ts';
import {
  ADMIN,
  firstRevision,
  readEveryRecord,
  readKeys,
  senderTo,
  writeEveryRecord,
} from './every-record.ts';
import { readFoldersAndOrder, writeFoldersAndOrder } from './folders-and-order.ts';
import { type Recording, type ReleasedStore, storeSettings } from '../fixtures.ts';
import {
  LATER_KEYS,
  readLaterDefinitions,
  writeLaterDefinitions,
  writeLaterKeys,
} from './later-records.ts';
import {
  agreedFailover,
  type RegionOptions,
  startPair,
  startWithFailover,
  untilAccepted,
  untilCopied,
  WITH_TOKEN,
} from './regions.ts';

/** Just enough to be stored in chunks: an encrypted log cannot be compressed. */
const LARGE_BYTES = 330_000;

/** A node that has kept an audit log starts without one only with this. */
const NO_AUDIT = { KVSTORE_AUDIT_ENABLED: 'false' };
const AUDIT = {
  KVSTORE_AUDIT_ENABLED: 'true',
  KVSTORE_AUDIT_EVENTS: 'authentication_failure,authorization_failure,admin_operations,data_access',
  KVSTORE_AUDIT_DESTINATIONS: JSON.stringify([{ type: 'file', path: 'audit/audit.log' }]),
};

export async function recordStore(
  checkout: string,
  dataDir: string,
  kind: ReleasedStore['kind'],
): Promise<Recording> {
  mkdirSync(join(dataDir, 'backups'));
  writeFileSync(join(dataDir, 'password'), ADMIN.password, { mode: 0o600 });
  if (kind === 'encrypted') {
    writeFileSync(join(dataDir, 'master.key'), randomBytes(32).toString('hex'), { mode: 0o600 });
  }
  const build = join(checkout, 'dist/package');
  const env = { ...storeSettings(dataDir, kind), ...NO_AUDIT, KVSTORE_ETCD_PORT: '0' };

  let node = await Member.start({ dataDir, build, env: { ...env, ...AUDIT } });
  await advanceRevision(node.etcd);
  const lease = await writeEveryRecord(node.rest, LARGE_BYTES);
  await writeEveryDefinition(node.rest);
  await writeLaterDefinitions(node.rest);
  await writeClaimsAndWork(node.rest);
  await writeFoldersAndOrder(node.rest);
  await writeAuthorsAndRanges(node.rest, NOTE_FOLDERS[0]);
  await writeEtcdRecords(node.etcd);
  await importLease(node.etcd, IMPORTED_LEASES.inSegments);
  // Some of these reads are refused, so the audit log has every kind of event.
  await readEveryRecord(node.rest, lease);
  await node.stop();

  await writeActiveNamespace({ dataDir, build, primaryEnv: env });
  const regions = await pairWithStandby({ dataDir, build, primaryEnv: env });

  node = await Member.start({ dataDir, build, env });
  await compactHistory(node.rest);
  await backUp(node.rest);
  await senderTo(node.rest)('PUT', 'keys/tail', { body: 'after the backup' });
  await writeLaterKeys(node.rest);
  await writeAuthorsAndRanges(node.rest, NOTE_FOLDERS[1]);
  await importLease(node.etcd, IMPORTED_LEASES.inLog);
  const answers = await readEveryRecord(node.rest, lease);
  const definitions = {
    kinds: declaredKinds(checkout),
    answers: await readEveryDefinition(node.rest),
    regions,
    etcd: await readEtcdRecords(node.etcd),
  };
  const later = {
    keys: await readKeys(node.rest, ADMIN, LATER_KEYS),
    definitions: await readLaterDefinitions(node.rest),
    importedLeases: await readImportedLeases(node.etcd),
  };
  const claims = await readClaims(node.rest);
  const foldersAndOrder = await readFoldersAndOrder(node.rest);
  const authors = await readAuthors(node.rest);
  const login = ['--user', ADMIN.username, '--password-file', join(dataDir, 'password')];
  const cli = join(build, 'dist/cli/main.js');
  const words = [cli, 'export', '-n', 'default', '--endpoints', node.rest, ...login];
  writeFileSync(
    join(dataDir, 'export.jsonl'),
    execFileSync(process.execPath, words, { maxBuffer: 2 ** 30 }),
  );
  await untilArchived(node.metrics);
  await node.kill();
  const timeMs = Date.now();
  return { timeMs, lease, answers, definitions, later, claims, foldersAndOrder, authors };
}

/** Leaves a key from the partner, and one in the backlog for it. */
async function writeActiveNamespace(options: RegionOptions): Promise<void> {
  const { primary, peer } = await startPair(options, 'partner');
  for (const node of [primary, peer]) await untilAccepted(node, 'PUT', 'admin/active/carts');
  await senderTo(peer.rest)('PUT', 'keys/received?namespace=carts', {
    ...WITH_TOKEN,
    body: 'pears',
  });
  await untilCopied(primary, 'received', 'carts');
  await peer.stop();
  await senderTo(primary.rest)('PUT', 'keys/unsent?namespace=carts', { body: 'apples' });
  await primary.stop();
}

async function pairWithStandby(options: RegionOptions): Promise<object> {
  const { primary, standby, witness } = await startWithFailover(options);
  await untilAccepted(standby, 'POST', 'admin/mirror/follow');
  await untilCopied(standby, 'tail');
  const agreed = await agreedFailover(primary, standby);
  for (const node of [standby, primary, witness]) await node.stop();
  return agreed;
}

/** The last two minutes of history are always kept. Polling all that time would fill the log. */
async function compactHistory(rest: string): Promise<void> {
  const revision = (await firstRevision(rest)) + 1;
  await sleep(120_000);
  await eventually(
    'history is compacted',
    async () => {
      const answer = await senderTo(rest)('POST', 'admin/compact', { json: { revision } });
      return (JSON.parse(answer) as { oldest: number }).oldest === revision;
    },
    180_000,
  );
}

/** Each feature names its kind of definition in a constant that ends in `KIND`. */
function declaredKinds(checkout: string): readonly string[] {
  const words = ['grep', '-hoE', "KIND = '[a-z-]+", '--', 'libs', 'apps', ':!*.test.ts'];
  const lines = execFileSync('git', words, { cwd: checkout, encoding: 'utf8' }).trim().split('\n');
  return lines.map((line) => line.replace("KIND = '", '')).toSorted();
}
