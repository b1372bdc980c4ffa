/**
 * Replaces a file atomically: the content is written to a temporary file, synced, and renamed over
 * the target. A reader sees either the old or the new content, even after a crash.
 *
 * The directory is not synced. A caller that needs the new content to survive a power failure must
 * sync the directory afterwards. System errors are thrown as they are, and may leave the temporary
 * file behind.
 */
import { chmodSync, existsSync, renameSync, writeFileSync } from 'node:fs';
import { chmod, rename, writeFile } from 'node:fs/promises';

export interface ReplaceOptions {
  /**
   * The permissions of the file. They also apply if a crash has left a temporary file with other
   * permissions.
   */
  readonly mode?: number;
  /** With `false` the content is not synced, so a power failure may leave the file incomplete. */
  readonly flush?: boolean;
  /** The path of the temporary file, by default `<path>.new`. Concurrent writers each need their own. */
  readonly temporary?: string;
}

export async function replaceFile(
  path: string,
  content: string | Uint8Array,
  options: ReplaceOptions = {},
): Promise<void> {
  const { mode, flush = true, temporary = `${path}.new` } = options;
  if (mode !== undefined && existsSync(temporary)) await chmod(temporary, mode);
  await writeFile(temporary, content, { mode, flush });
  await rename(temporary, path);
}

export function replaceFileSync(
  path: string,
  content: string | Uint8Array,
  options: ReplaceOptions = {},
): void {
  const { mode, flush = true, temporary = `${path}.new` } = options;
  if (mode !== undefined && existsSync(temporary)) chmodSync(temporary, mode);
  writeFileSync(temporary, content, { mode, flush });
  renameSync(temporary, path);
}
