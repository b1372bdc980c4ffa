/** Changes what a storage has on its disk, as faulty memory would: every checksum matches the wrong bytes. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { logIndex } from '@kvstore/std';
import { openStoppedStorage, STORAGE_DIRECTORY } from './stopped-storage.ts';

/** `root`: the directory of a member whose storage has stopped. Each `from` in a stored value becomes `to`, of the same length. */
export async function changeStored(
  root: string,
  label: string,
  from: string,
  to: string,
): Promise<void> {
  const before = await openStoppedStorage(root, label);
  const { applied } = before;
  const pairs = [...before.scan({ from: new Uint8Array(0) })].map(({ key, value }) => ({
    key: key.slice(),
    value: Buffer.from(value),
  }));
  await before.close();
  const changed = pairs.filter(({ value }) => value.includes(from));
  if (changed.length === 0) throw new Error(`no value has ${from}`);
  for (const { value } of changed) value.write(to, value.indexOf(from));

  rmSync(join(root, STORAGE_DIRECTORY), { recursive: true });
  const after = await openStoppedStorage(root, label);
  for (const { key, value } of pairs) after.put(key, new Uint8Array(value));
  // Only the last position is stored, so that the others need no chain of their own.
  for (let index = 1; index <= applied.index; index++) {
    after.endEntry({ ...applied, index: logIndex(index) }, 0);
  }
  await after.close();
}
