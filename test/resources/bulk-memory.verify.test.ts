/**
 * Work on many keys at once stays within 256 MiB: in a cgroup, where the kernel kills a node that
 * needs more, and under `memory_limit` alone, where the test samples the node's memory.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { needs } from '@kvstore/testing';
import { kvstore } from '../support/command-line.ts';
import { MemoryCgroup } from '../support/host/memory-cgroup.ts';
import { Member, type MemberOptions } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const LIMIT_MIB = 256;
const STORED_KEYS = 40_000;
const APPLIED_KEYS = 4_000;
const BATCH_KEYS = 1_000;
const SAMPLE_MS = 20;
const CASE_MS_MAX = 600_000;

test(
  'a verification, a restore and an apply pass in a cgroup',
  async () => {
    const group = MemoryCgroup.create(LIMIT_MIB * 1024 ** 2);
    needs(group !== undefined, 'Linux, root and a memory cgroup');
    const peaks = await peaksOfBulkWork({ cgroup: group }).finally(() => group.remove());
    expect(peaks.filter(({ mib }) => mib >= LIMIT_MIB)).toEqual([]);
  },
  CASE_MS_MAX,
);

test(
  'a verification, a restore and an apply stay below memory_limit without a cgroup',
  async () => {
    needs(process.platform === 'linux', 'Linux');
    const peaks = await peaksOfBulkWork({ args: ['--memory-limit', `${LIMIT_MIB}MB`] });
    expect(peaks.filter(({ mib }) => mib >= LIMIT_MIB)).toEqual([]);
  },
  CASE_MS_MAX,
);

/** Returns the most anonymous memory that the node had during each step. */
async function peaksOfBulkWork(limit: Pick<MemberOptions, 'cgroup' | 'args'>) {
  await using cleanUps = new AsyncDisposableStack();
  const directory = cleanUps.adopt(temporaryDirectory(), (each) => each.remove());
  const [backups, config] = [join(directory.path, 'backups'), join(directory.path, 'config')];
  for (const folder of [backups, config]) mkdirSync(folder);
  const env = { KVSTORE_BACKUP_FOLDER: backups };
  const node = await Member.start({ dataDir: directory.path, env, ...limit });
  cleanUps.defer(() => node.kill());
  const kv = new KvClient(node.rest, { timeout: '60s' });

  const peaks: { readonly step: string; mib: number }[] = [];
  const run = async (...words: readonly string[]): Promise<void> => {
    const peak = { step: words.join(' '), mib: 0 };
    peaks.push(peak);
    const sample = () => (peak.mib = Math.max(peak.mib, node.anonymousMib));
    const sampler = setInterval(sample, SAMPLE_MS);
    const result = await kvstore(node.rest, ...words).finally(() => clearInterval(sampler));
    expect(result).toMatchObject({ code: 0 });
  };

  for (let first = 0; first < STORED_KEYS; first += BATCH_KEYS) {
    const keys = Array.from({ length: BATCH_KEYS }, (_, n) => `data/${first + n}`);
    await kv.call('BatchPut', { entries: keys.map((key) => ({ key, value: '12345678' })) });
  }
  await run('backup', 'now');
  await run('backup', 'verify');
  const id = (await kv.call('BackupList', {})).backups?.backups?.[0]?.id ?? '';
  await run('backup', 'verify', id);
  await run('del', '--prefix', 'data/');
  await run('backup', 'restore', '--backup', id, '--prefix', 'data/');
  expect(await kv.count('data/')).toBe(STORED_KEYS);

  const settings = Array.from({ length: APPLIED_KEYS }, (_, n) => `key${n}=value${n}\n`);
  writeFileSync(join(config, 'all.properties'), settings.join(''));
  await run('apply', config, '--prefix', 'config/', '--flatten');
  expect(await kv.count('config/')).toBe(APPLIED_KEYS);
  return peaks;
}
