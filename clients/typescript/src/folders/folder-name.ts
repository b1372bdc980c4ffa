/**
 * How a name that a person types becomes a prefix. Prefixes of the API are literal, so `app` also
 * covers `app2/` and `apple`. But a name that ends in a letter or digit usually means the folder
 * `app/`. It is read so where only a folder makes sense, and refused where both readings do.
 */
import type { KvClient } from '../kv-client.ts';
import { invalid } from '../model/checks.ts';
import { KvError } from '../model/errors.ts';

const SEPARATORS = ['/', ':'];

/** Reads `app` as `app/`. Any other ending, as in `app/`, `app:` or `app-`, is kept. */
export function folderPrefix(name: string): string {
  return /[\p{L}\p{M}\p{N}]$/u.test(name) ? `${name}/` : name;
}

/** Refuses a user's new key prefix that would also open the neighbours of its folder. */
export function checkGrantedPrefix(prefix: string): void {
  if (folderPrefix(prefix) !== prefix) refuse(prefix, folderPrefix(prefix), `${prefix}2`);
}

/** Refuses a delete that would reach both into a folder and beyond it. */
export async function checkDeletedPrefix(kv: KvClient, prefix: string): Promise<void> {
  const reach = await reachOf(kv, prefix);
  if (reach?.folder !== undefined && reach.outsider !== undefined)
    refuse(prefix, reach.folder, reach.outsider);
}

/**
 * Refuses a restore that would replace keys beyond a folder. The folder may exist only in the
 * backup, so any such key counts, unless the prefix names just that key.
 */
export async function checkReplacedPrefix(kv: KvClient, prefix: string): Promise<void> {
  const { folder, outsider } = (await reachOf(kv, prefix)) ?? {};
  if (outsider !== undefined && (folder !== undefined || outsider !== prefix))
    refuse(prefix, folder ?? folderPrefix(prefix), outsider);
}

interface Reach {
  /** The folder of that name, if it has keys. */
  readonly folder: string | undefined;
  /** A key that has the prefix and is not in the folder. */
  readonly outsider: string | undefined;
}

/** Returns undefined for a prefix that has only one reading. */
async function reachOf(kv: KvClient, prefix: string): Promise<Reach | undefined> {
  if (folderPrefix(prefix) === prefix) return undefined;
  const endOf = async (range: string, reverse = false) =>
    (await kv.keysPage(range, { limit: 1, reverse })).items[0];
  const folders = SEPARATORS.map((separator) => prefix + separator);
  const [last, first, ...insiders] = await Promise.all([
    endOf(prefix, true),
    endOf(prefix),
    ...folders.map((folder) => endOf(folder)),
  ]).catch((error: unknown) => {
    // Whoever may not list the keys has to say which reading is meant.
    if (KvError.is(error, 'PERMISSION_DENIED')) refuse(prefix, folderPrefix(prefix), `${prefix}2`);
    throw error;
  });
  const folder = folders.find((_, at) => insiders[at] !== undefined);
  // A folder is a contiguous range, so if any key is outside of it, the first or the last one is.
  const outsider = [last, first].find((key) => folder === undefined || !key?.startsWith(folder));
  return { folder, outsider };
}

function refuse(prefix: string, folder: string, outsider: string): never {
  throw invalid(
    `${prefix} can mean the folder ${folder}, or all keys that begin with ${prefix}, such as ${outsider}. Nothing was changed. Write ${folder} for the folder, or run the command with --literal for all of them`,
  );
}
