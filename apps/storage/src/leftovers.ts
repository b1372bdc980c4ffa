/** Folders with old data of a storage. Nothing reads them, and a reseal does not encrypt them. */
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { BEFORE_RECOVERY } from '@kvstore/config';
import type { NodeContext } from '@kvstore/process';

/** Absolute paths: what a rebuild or `kvstore recover` has set aside. */
export function leftoversOf({
  dataPath,
  group,
}: Pick<NodeContext, 'dataPath' | 'group'>): string[] {
  return [
    ...beginningWith(join(dataPath, 'storage'), `${group}.aside-`),
    ...beginningWith(dirname(dataPath), BEFORE_RECOVERY),
  ];
}

function beginningWith(folder: string, prefix: string): string[] {
  const names = readdirSync(folder).filter((name) => name.startsWith(prefix));
  return names.map((name) => join(folder, name));
}
