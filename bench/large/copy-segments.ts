/** Gives a new storage the files of another one, as if a snapshot transfer had been interrupted just before its end. */
import { hash } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** `from` and `to` are directories of a storage engine. */
export async function copySegments(from: string, to: string): Promise<void> {
  await mkdir(join(to, 'incoming'), { recursive: true });
  for (const name of await readdir(join(from, 'segments'))) {
    // A compaction may have removed the file. The storage fetches whatever is missing.
    const bytes = await readFile(join(from, 'segments', name)).catch(() => undefined);
    if (bytes === undefined) continue;
    await writeFile(join(to, 'incoming', `${hash('sha256', bytes)}.whole`), bytes);
  }
}
