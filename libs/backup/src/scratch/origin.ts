/**
 * Remembers which snapshot a scratch store (the temporary store of a restore) was built from, and
 * how far back its history reaches. This is kept in `origin.json`. Without that file, the store's
 * content is unknown, and the snapshot is installed again.
 *
 * Invariant: if the file exists, the store has that snapshot, and perhaps entries after it. So the
 * file is removed before a snapshot is installed, and written afterwards.
 */
import { AtomicFile } from '@kvstore/files';
import { type Disk, DiskError, type LogTimeMs, type Revision } from '@kvstore/std';

/** The state that the snapshot holds. */
export interface Origin {
  /** SHA-256 of the snapshot's manifest. */
  readonly manifest: string;
  readonly revision: Revision;
  readonly logTime: LogTimeMs;
}

const FILE = 'origin.json';
const ROOT = '';

export async function readOrigin(disk: Disk): Promise<Origin | undefined> {
  const names = await disk.list(ROOT);
  if (!names.includes(FILE)) return undefined;
  const file = await disk.open(FILE);
  try {
    return parse(await file.read(0, await file.size()));
  } finally {
    await file.close();
  }
}

/** Returns undefined if the content is damaged. Reinstalling the snapshot rewrites the file. */
function parse(bytes: Uint8Array): Origin | undefined {
  try {
    const { manifest, revision, logTime } = JSON.parse(Buffer.from(bytes).toString()) as Origin;
    const isValid = Number.isSafeInteger(revision) && Number.isSafeInteger(logTime);
    return isValid ? { manifest, revision, logTime } : undefined;
  } catch {
    return undefined;
  }
}

export async function writeOrigin(disk: Disk, origin: Origin): Promise<void> {
  await new AtomicFile(disk, FILE).write(Buffer.from(JSON.stringify(origin)));
}

export async function removeOrigin(disk: Disk): Promise<void> {
  await remove(disk, FILE);
  await disk.syncDirectory(ROOT);
}

async function remove(disk: Disk, name: string): Promise<void> {
  try {
    await disk.unlink(name);
  } catch (error) {
    if (!(error instanceof DiskError && error.code === 'NOT_FOUND')) throw error;
  }
}
