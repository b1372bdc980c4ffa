/**
 * Keeps the versions of keys rising across a restore. A restored key that replaces an existing key
 * of the cluster gets a version above both its backed-up version and the existing key's version.
 * The existing keys are removed before the first restored key is written, so their versions are
 * first saved in a file of the scratch folder.
 *
 * The file has one u64 for each key of the backup (a `LiveKey`), in the order of `LiveKeys`. The
 * number is the version of that key in the cluster, or 0 if the cluster lacks the key.
 *
 * Invariant: the file is durable before a key is removed and is not written again after that. It
 * contains no key names, and so needs no encryption.
 */
import { createReadStream, existsSync } from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ByteReader, ByteWriter, DiskError } from '@kvstore/std';
import type { KeySelection, LiveKey } from '../scratch/live-keys.ts';
import { scratchFailure } from '../scratch/scratch-failure.ts';
import type { ExistingVersion, RestoreTarget } from './restore-target.ts';

const NAME = 'replaced-versions';
/** The saved version of a key that the cluster lacks. */
const ABSENT = 0;
const PAGE_BYTES = 64 * 1024;

type Cluster = Pick<RestoreTarget, 'count' | 'versions'>;

/**
 * Writes the file. If the cluster has no keys in `range`, nothing will be replaced, and no file is
 * left. `keys` are the backup's keys within `range`. Rejects with `BackupError`.
 */
export async function saveReplacedVersions(
  folder: string,
  keys: AsyncIterable<LiveKey>,
  cluster: Cluster,
  range: KeySelection,
): Promise<void> {
  const path = join(folder, NAME);
  try {
    if ((await cluster.count(range)) === 0) return await rm(path, { force: true });
    await writeFile(`${path}.tmp`, pagesOf(versionsInCluster(keys, cluster, range)), {
      flush: true,
    });
    await rename(`${path}.tmp`, path);
    const directory = await open(folder);
    await directory.sync().finally(() => directory.close());
  } catch (error) {
    throw fileFailure(folder, error);
  }
}

/** The same keys, each with the version that the restore must give it. */
export function withReplacedVersions(
  folder: string,
  keys: AsyncIterable<LiveKey>,
): AsyncIterable<LiveKey> {
  return existsSync(join(folder, NAME)) ? raiseVersions(keys, savedVersions(folder)) : keys;
}

async function* raiseVersions(
  keys: AsyncIterable<LiveKey>,
  versions: AsyncGenerator<number, undefined>,
): AsyncGenerator<LiveKey> {
  try {
    for await (const key of keys) {
      const { value: replaced = ABSENT } = await versions.next();
      yield replaced === ABSENT ? key : { ...key, version: Math.max(key.version, replaced) + 1 };
    }
  } finally {
    await versions.return(undefined);
  }
}

/**
 * For each key of the backup, yields its version in the cluster, or 0 if the cluster lacks the key.
 * This is a merge join: within a namespace, the backup and the cluster both list their keys in
 * order.
 */
async function* versionsInCluster(
  keys: AsyncIterable<LiveKey>,
  cluster: Cluster,
  { prefix = new Uint8Array(0) }: KeySelection,
): AsyncGenerator<number> {
  let scan: { namespace: string; rest: ReturnType<Cluster['versions']> } | undefined;
  let clusterEntry: ExistingVersion | undefined;
  for await (const { namespace, key } of keys) {
    if (scan?.namespace !== namespace) {
      scan = { namespace, rest: cluster.versions(namespace, prefix) };
      clusterEntry = (await scan.rest.next()).value;
    }
    while (clusterEntry && Buffer.compare(clusterEntry.key, key) < 0)
      clusterEntry = (await scan.rest.next()).value;
    if (clusterEntry && Buffer.compare(clusterEntry.key, key) === 0) yield clusterEntry.version;
    else yield ABSENT;
  }
}

async function* pagesOf(versions: AsyncIterable<number>): AsyncGenerator<Uint8Array> {
  let page = new ByteWriter(PAGE_BYTES);
  for await (const version of versions) {
    page.u64(version);
    if (page.length < PAGE_BYTES) continue;
    yield page.finish();
    page = new ByteWriter(PAGE_BYTES);
  }
  yield page.finish();
}

async function* savedVersions(folder: string): AsyncGenerator<number, undefined> {
  try {
    for await (const page of createReadStream(join(folder, NAME), { highWaterMark: PAGE_BYTES })) {
      const reader = new ByteReader(page as Buffer);
      while (reader.remaining > 0) yield reader.u64();
    }
  } catch (error) {
    throw fileFailure(folder, error);
  }
}

function fileFailure(folder: string, error: unknown): unknown {
  const isDiskError = error instanceof Error && 'syscall' in error;
  return scratchFailure(folder, isDiskError ? new DiskError('OTHER', error.message) : error);
}
