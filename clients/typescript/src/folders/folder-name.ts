/**
 * How a name that a person types becomes a prefix. Prefixes of the API are literal, so `app` also
 * covers `app2/` and `apple`. But a name that ends in a letter or digit usually means the folder
 * `app/`. It is read so where only a folder makes sense, and refused where both readings do.
 */
import type { KvClient } from '../kv-client.ts';
import { invalid } from '../model/checks.ts';
import { KvError } from '../model/errors.ts';
import { folderPrefix } from '../model/folder.ts';

const SEPARATORS = ['/', ':'];

/** Refuses a user's new key prefix that would also open the neighbours of its folder. */
export function checkGrantedPrefix(prefix: string): void {
  if (folderPrefix(prefix) !== prefix) refuse(prefix);
}

/** Refuses a delete that names a key or a folder, and would reach beyond it. */
export async function checkDeletedPrefix(kv: KvClient, prefix: string): Promise<void> {
  if (folderPrefix(prefix) === prefix) return;
  const folder = await storedFolder(kv, prefix);
  if ((await keyAtEnd(kv, prefix, '', false)) === prefix) {
    const last = await keyAtEnd(kv, prefix, '', true);
    if (last !== undefined && last !== prefix) refuseKey(prefix, folder, last);
  }
  if (folder === undefined) return;
  const outsider = await keyOutside(kv, prefix, folder);
  if (outsider !== undefined) refuse(prefix, folder, outsider);
}

/**
 * Refuses a restore that would replace keys beyond a folder. The folder may exist only in the
 * backup, so any such key counts, unless the prefix names just that key.
 */
export async function checkReplacedPrefix(kv: KvClient, prefix: string): Promise<void> {
  if (folderPrefix(prefix) === prefix) return;
  const stored = await storedFolder(kv, prefix);
  const folder = stored ?? folderPrefix(prefix);
  const outsider = await keyOutside(kv, prefix, folder);
  const isOneKey = stored === undefined && outsider === prefix;
  if (outsider !== undefined && !isOneKey) refuse(prefix, folder, outsider);
}

/** The folder of that name, if it has keys. */
async function storedFolder(kv: KvClient, name: string): Promise<string | undefined> {
  for (const separator of SEPARATORS) {
    if ((await keyAtEnd(kv, name, separator, false)) !== undefined) return name + separator;
  }
  return undefined;
}

/** A folder is a contiguous range, so if any key is outside of it, the last or the first one is. */
async function keyOutside(kv: KvClient, name: string, folder: string): Promise<string | undefined> {
  const ends = [await keyAtEnd(kv, name, '', true), await keyAtEnd(kv, name, '', false)];
  return ends.find((key) => key !== undefined && !key.startsWith(folder));
}

async function keyAtEnd(kv: KvClient, name: string, separator: string, reverse: boolean) {
  try {
    return (await kv.keysPage(name + separator, { limit: 1, reverse })).items[0];
  } catch (error) {
    // Whoever may not list the keys has to say which reading is meant.
    if (KvError.is(error, 'PERMISSION_DENIED')) refuse(name);
    throw error;
  }
}

function refuseKey(key: string, folder: string | undefined, other: string): never {
  const forFolder = folder === undefined ? '' : ` write ${folder} for the folder,`;
  throw invalid(
    `${key} can mean the key ${key}, or all keys that begin with ${key}, such as ${other}. Nothing was changed. Run kvstore del KEY without --prefix for that key,${forFolder} or add --literal for all of them`,
  );
}

function refuse(prefix: string, folder = folderPrefix(prefix), outsider = `${prefix}2`): never {
  throw invalid(
    `${prefix} can mean the folder ${folder}, or all keys that begin with ${prefix}, such as ${outsider}. Nothing was changed. Write ${folder} for the folder, or run the command with --literal for all of them`,
  );
}
