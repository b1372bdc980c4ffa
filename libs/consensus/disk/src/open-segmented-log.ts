/**
 * Opens a `SegmentedLog`: unwraps its keys, opens the metadata files next to the segments, recovers
 * the records, and cuts off any damage, if the caller accepts the loss.
 */
import { assert } from '@kvstore/std';
import { LogError } from '@kvstore/sequencer';
import { Damage } from './damage.ts';
import { createDurableMark, DURABLE_MARK_FILE, openDurableMark } from './durable-mark.ts';
import type { DurableMark } from './durable-mark.ts';
import { DurableNote } from './durable-note.ts';
import { createLogBase, LOG_BASE_FILE, openLogBase } from './log-base-file.ts';
import type { LogBaseFile } from './log-base-file.ts';
import type { OpenedKeys } from './log-cipher.ts';
import { openLogKeys } from './log-keys.ts';
import { recoverSegments } from './log-recovery.ts';
import { SegmentedLog } from './segmented-log.ts';
import type { SegmentedLogOptions, SideFiles } from './segmented-log.ts';
import { SEGMENT_HEADER_BYTES } from './segment-header.ts';
import { joinPath } from './slot-file.ts';

const SEGMENT_BYTES = 16 << 20;

/**
 * Recovers the log and prepares its next segment. On a full disk an existing log opens (with
 * `spaceError` set), but a new log does not. Rejects with `LogError` LOG_CORRUPT or LOG_FOREIGN,
 * with `DiskError`, or with `KeyUnavailableError` before anything is written.
 */
export async function openSegmentedLog(options: SegmentedLogOptions): Promise<SegmentedLog> {
  const { disk, directory, segmentBytes = SEGMENT_BYTES } = options;
  assert(
    segmentBytes % 4096 === 0 && segmentBytes > SEGMENT_HEADER_BYTES,
    'segmentBytes must be a multiple of 4096, and larger than the segment header',
  );
  await disk.makeDirectory(directory);
  const names = await disk.list(directory);
  const keys = await openLogKeys(options, names);
  // `damage.accept` resolves if the caller lets the log continue without the lost entries, and
  // rejects otherwise.
  const damage = new Damage(options);
  const openFiles: { close(): Promise<void> }[] = [];
  // Passes the write errors of the `DurableNote` to the log. The note is opened before the log
  // exists, so the real function is assigned later.
  let fail: (error: unknown) => void = () => undefined;
  try {
    // Open the durable mark first. It holds the last record number known to be durable, and so
    // distinguishes a log that has lost its segments from a new log.
    const mark = await openMark(options, names, damage);
    openFiles.push(mark);
    const base = await openBase(options, names, keys, damage);
    openFiles.push(base);
    // The durable note is a second file that holds the number of the last durable record. Unlike
    // the mark, it is written without fsync, so it can be updated more often.
    const note = await DurableNote.open(disk, directory, options, (error) => fail(error));
    openFiles.push(note);
    const log = await recover({ ...options, segmentBytes }, { mark, base, note }, keys, damage);
    fail = (error) => log.fail(error);
    // The log owns the files from here on, so the `catch` below must not close them.
    openFiles.length = 0;
    await log.start();
    return log;
  } catch (error) {
    for (const file of openFiles) await file.close();
    throw error;
  }
}

async function recover(
  options: SegmentedLogOptions & { readonly segmentBytes: number },
  files: SideFiles,
  keys: OpenedKeys,
  damage: Damage,
): Promise<SegmentedLog> {
  const { mark, note, base } = files;
  const durable = Math.max(mark.sequence, note.recoveredSequence);
  const recovered = await recoverSegments({ ...options, keys }, durable, base.stored, damage);
  if (damage.error !== undefined) {
    // The mark and the note say how far the log was durable. Lower them only now that the damaged
    // records are truncated. If they were lowered first, a crash in between could hide the loss
    // from the next open.
    await note.reset(recovered.nextSequence - 1);
    await mark.reset(recovered.nextSequence - 1);
  }
  return new SegmentedLog(options, recovered, files, damage.error?.message);
}

async function openMark(
  { disk, directory, label, mustExist }: SegmentedLogOptions,
  names: readonly string[],
  damage: Damage,
): Promise<DurableMark> {
  const path = joinPath(directory, DURABLE_MARK_FILE);
  if (names.includes(DURABLE_MARK_FILE)) {
    // Sync the directory, because after a kill the file's name may exist only in the page cache.
    await disk.syncDirectory(directory);
    const opened = await unlessDamaged(openDurableMark(disk, directory, label), damage);
    if (opened !== undefined) return opened;
  } else if (mustExist === true || names.some(belongsToUsedLog)) {
    const what = `${path} is missing from a log that has been in use`;
    await damage.accept(new LogError('LOG_CORRUPT', what));
  }
  return createDurableMark(disk, directory, label);
}

async function openBase(
  { disk, directory, label }: SegmentedLogOptions,
  names: readonly string[],
  keys: OpenedKeys,
  damage: Damage,
): Promise<LogBaseFile> {
  const opened = names.includes(LOG_BASE_FILE)
    ? await unlessDamaged(openLogBase(disk, directory, label, keys), damage)
    : undefined;
  return opened ?? createLogBase(disk, directory, label);
}

function belongsToUsedLog(name: string): boolean {
  return name.endsWith('.log') || name === LOG_BASE_FILE;
}

/**
 * Returns undefined if the file is damaged and `damage` accepts the loss. The caller then recreates
 * the file.
 */
async function unlessDamaged<File>(
  opening: Promise<File>,
  damage: Damage,
): Promise<File | undefined> {
  try {
    return await opening;
  } catch (error) {
    await damage.accept(error);
    return undefined;
  }
}
