/** Small JSON files in the data directory of the service. They are hints: backups go on without them. */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile } from '@kvstore/files';
import type { z } from 'zod';

/** Undefined: there is none, or it is damaged. */
export async function readStateFile<Note>(
  path: string,
  schema: z.ZodType<Note>,
): Promise<Note | undefined> {
  try {
    return schema.parse(JSON.parse(await readFile(path, 'utf8')));
  } catch {
    return undefined;
  }
}

export async function writeStateFile(path: string, note: object): Promise<void> {
  try {
    await mkdir(dirname(path), { recursive: true });
    await replaceFile(path, JSON.stringify(note));
  } catch {
    // Why ignored: a full or failing data disk is when backups are needed most.
  }
}
