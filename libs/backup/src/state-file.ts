/** Small JSON files in the data directory of the service. They are hints: backups work without them. */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile } from '@kvstore/files';
import type { z } from 'zod';

/** Returns undefined if the file is missing or damaged. */
export async function readStateFile<State>(
  path: string,
  schema: z.ZodType<State>,
): Promise<State | undefined> {
  try {
    return schema.parse(JSON.parse(await readFile(path, 'utf8')));
  } catch {
    return undefined;
  }
}

export async function writeStateFile(path: string, state: object): Promise<void> {
  try {
    await mkdir(dirname(path), { recursive: true });
    await replaceFile(path, JSON.stringify(state));
  } catch {
    // Errors are ignored, because backups are needed most when the data disk is full or failing.
  }
}
