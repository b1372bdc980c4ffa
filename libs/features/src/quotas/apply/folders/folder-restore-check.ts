/** Checks that each folder stays within its quota throughout a restore. */
import type {
  FoundDefinition,
  PreviewedChange,
  PreviewedKey,
  RestoreObstacle,
  RestorePreview,
} from '@kvstore/state-machine';
import { equalBytes, xxh32 } from '@kvstore/std';
import { RestorePeak } from '../restore-peak.ts';
import {
  decodeFolderQuota,
  type FolderQuota,
  folderOf,
  isBelowPrefix,
  sizeInFolder,
} from './folder-quota.ts';

interface FolderSize {
  readonly folder: Uint8Array;
  keys: number;
  bytes: number;
}

const EMPTY = { keys: 0, bytes: 0 } as const;
/** To bound memory, the folders are split by hash into passes of about this many. */
const FOLDERS_PER_PASS = 200_000;

export async function checkFitsFolderQuota(
  definition: FoundDefinition,
  restore: RestorePreview,
): Promise<RestoreObstacle | undefined> {
  const quota = decodeFolderQuota(definition);
  const passes = Math.ceil(restore.stepsMax / FOLDERS_PER_PASS);
  for (let pass = 0; pass < passes; pass++) {
    const peaks = await peaksOf(quota, restore, (folder) => xxh32(folder, 0) % passes === pass);
    const excess = await findExcess(quota, restore, peaks);
    if (excess === undefined) continue;
    return {
      cause: `a folder below ${quota.prefix} of the namespace ${quota.namespace} ${excess}`,
      remedy: 'Raise the quota with `kvstore quota set --each`, or delete it, and restore again.',
    };
  }
  return undefined;
}

/** Returns the peaks of the wanted folders that grow, by their names. */
async function peaksOf(
  quota: FolderQuota,
  restore: RestorePreview,
  isWanted: (folder: Uint8Array) => boolean,
): Promise<Map<string, RestorePeak>> {
  const peaks = new Map<string, RestorePeak>();
  for await (const { changes, isEarly } of restore.steps()) {
    const changesByFolder = new Map<string, PreviewedChange[]>();
    for (const change of changes.filter(({ key }) => isBelowPrefix(quota, key))) {
      const folder = folderOf(quota, change.key);
      const name = nameOf(folder);
      if (isWanted(folder))
        changesByFolder.set(name, [...(changesByFolder.get(name) ?? []), change]);
    }
    for (const [name, inFolder] of changesByFolder) {
      const peak = peaks.get(name) ?? new RestorePeak();
      peak.add(inFolder, { isEarly, countsTags: true });
      peaks.set(name, peak);
    }
  }
  for (const [name, { grows }] of peaks) if (!grows) peaks.delete(name);
  return peaks;
}

/** Empties `peaks`. */
async function findExcess(
  quota: FolderQuota,
  restore: RestorePreview,
  peaks: Map<string, RestorePeak>,
): Promise<string | undefined> {
  if (peaks.size === 0) return undefined;
  // A restore of a part of a folder keeps the rest of that folder.
  const isPart = isBelowPrefix(quota, restore.prefix);
  const prefix = isPart ? folderOf(quota, restore.prefix) : quota.prefixBytes;
  for await (const used of foldersOf(quota, restore.presentKeys(prefix))) {
    const name = nameOf(used.folder);
    const excess = peaks.get(name)?.describeExcess(quota.limits, used);
    if (excess !== undefined) return excess;
    peaks.delete(name);
  }
  for (const peak of peaks.values()) {
    const excess = peak.describeExcess(quota.limits, EMPTY);
    if (excess !== undefined) return excess;
  }
  return undefined;
}

function nameOf(folder: Uint8Array): string {
  return String.fromCharCode(...folder);
}

async function* foldersOf(
  quota: FolderQuota,
  sortedKeys: AsyncIterable<PreviewedKey>,
): AsyncGenerator<FolderSize, void> {
  let current: FolderSize | undefined;
  for await (const { key, record } of sortedKeys) {
    const folder = folderOf(quota, key);
    if (current === undefined || !equalBytes(current.folder, folder)) {
      if (current !== undefined) yield current;
      current = { folder: new Uint8Array(folder), ...EMPTY };
    }
    current.keys += 1;
    current.bytes += sizeInFolder(key, record);
  }
  if (current !== undefined) yield current;
}
