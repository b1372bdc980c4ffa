/** Finds the cluster secrets stored in `data_dir`. They are plain text, even if the data is encrypted. */
import { lstatSync } from 'node:fs';
import { dirname, join } from 'node:path';

const FILES = ['cluster-secret', 'cluster-secret-also'];

/**
 * Returns the paths of the non-empty secret files. `dataPath` is a node's folder directly below
 * `data_dir`. A file is listed even if this process gets its secret elsewhere, because the file may
 * be a copy of that secret.
 */
export function storedSecrets(dataPath: string): readonly string[] {
  return FILES.map((name) => join(dirname(dataPath), name)).filter((path) => {
    const file = lstatSync(path, { throwIfNoEntry: false });
    return file !== undefined && file.isFile() && file.size > 0;
  });
}
