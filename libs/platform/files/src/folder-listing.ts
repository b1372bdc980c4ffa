/** Lists the entries of a folder for a status, which must also answer while no file descriptor is free. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { lacksDescriptors } from '@kvstore/std';

const lastNames = new Map<string, readonly string[]>();

/** The paths in `folder` whose names begin with `prefix`. In a shortage, the last listing stands. */
export function pathsWithPrefix(folder: string, prefix: string): string[] {
  try {
    lastNames.set(folder, existsSync(folder) ? readdirSync(folder) : []);
  } catch (error) {
    if (!lacksDescriptors(String(error))) throw error;
  }
  const names = lastNames.get(folder) ?? [];
  return names.filter((name) => name.startsWith(prefix)).map((name) => join(folder, name));
}
