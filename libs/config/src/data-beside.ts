/**
 * A data directory has room for one node alone and for the members of a cluster, each in a folder
 * of its own, and neither serves what the other has written: starting one warns of the other's data.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { programLine } from '@kvstore/std';

/** Folder of one node alone; those of members have the names of their nodes. */
export const STANDALONE = 'standalone';
/** What `kvstore recover` has made, until it is in its place. Nothing may start beside it. */
export const RECOVERED = 'recovery.ready';
/** Where `kvstore restore` works. While it exists without `STANDALONE`, nothing may start beside it. */
export const RESTORING = 'restore.new';
/** The folders in which `kvstore recover` keeps the old data begin with this. */
export const BEFORE_RECOVERY = 'before-recovery';
/** In the name of the copy that `kvstore recover` keeps of the old secret: `cluster-secret.before-ID`. */
export const FORMER_SECRET_MARK = '.before-';
/** Where `kvstore cluster` keeps the data of removed nodes. */
export const REMOVED = 'removed';

/** One line about data that the process in `folder` does not serve. `dataDir` is absolute. */
export function dataBeside(dataDir: string, folder: string): string | undefined {
  if (folder !== STANDALONE) {
    if (!existsSync(join(dataDir, STANDALONE, 'identity.json'))) return undefined;
    return (
      `${join(dataDir, STANDALONE)} has the data of one node alone, which is not in this cluster: ` +
      `\`${programLine(process.env, 'start')}\` serves it, \`${programLine(process.env, 'cluster', 'adopt')}\` makes a cluster of it`
    );
  }
  const members = memberFolders(dataDir);
  if (members.length === 0) return undefined;
  return (
    `${dataDir} also has the data of a cluster (${members.join(', ')}), which a standalone node does not serve: ` +
    `\`${programLine(process.env, 'cluster')}\` does`
  );
}

function memberFolders(dataDir: string): readonly string[] {
  try {
    return readdirSync(dataDir).filter(
      (name) => name !== STANDALONE && existsSync(join(dataDir, name, 'consensus/identity.json')),
    );
  } catch {
    // Why: a directory that is not there yet, or cannot be listed, is reported when it is opened.
    return [];
  }
}
