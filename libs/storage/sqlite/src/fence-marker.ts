/**
 * The fence marker: a file next to an engine's directory that says its data must not be served,
 * even after a crash. The first line is the name under which the data is set aside, and the second
 * line is the reason. The file is replaced atomically by a rename.
 */
import { readFile, rm } from 'node:fs/promises';
import { replaceFile } from '@kvstore/files';

export interface Fence {
  /**
   * The name of the sibling directory in which the untrusted data is kept, such as
   * `g0.aside-20261125T141350Z`.
   */
  readonly aside: string;
  readonly why: string;
}

/**
 * Undefined if there is no marker. A marker that cannot be parsed still fences the directory; then
 * `aside` is empty.
 */
export async function readFence(path: string): Promise<Fence | undefined> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  const [, aside, why] = /^([\w.-]+\.aside-[\w-]+)\n(.*)\n$/s.exec(text) ?? [];
  if (aside === undefined || why === undefined) return { aside: '', why: 'it was fenced before' };
  return { aside, why };
}

/** The marker is durable only after the caller has synced the directory. */
export async function writeFence(path: string, { aside, why }: Fence): Promise<void> {
  const temporary = `${path}.new`;
  await rm(temporary, { force: true });
  await replaceFile(path, `${aside}\n${why}\n`, { mode: 0o600, temporary });
}
