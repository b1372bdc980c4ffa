/**
 * A standalone node and cluster members keep their data in separate folders, and neither serves the
 * other's. So no new store starts beside one of the other kind: it would look as if the keys were lost.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { StartError } from '@kvstore/lifecycle';
import { programLine } from '@kvstore/std';

/** The folder of a standalone node. Members' folders are named after their nodes. */
export const STANDALONE_FOLDER = 'standalone';
/** Holds the result of `kvstore recover` until it is moved into place. No node may start while it exists. */
export const RECOVERED_FOLDER = 'recovery.ready';
/**
 * The working folder of `kvstore restore`. No node may start while this folder exists and the
 * `STANDALONE_FOLDER` folder does not.
 */
export const RESTORING_FOLDER = 'restore.new';
/** Name prefix of the folders in which `kvstore recover` keeps the old data. */
export const BEFORE_RECOVERY_PREFIX = 'before-recovery';
/**
 * Part of the name of the copy that `kvstore recover` keeps of the old secret:
 * `cluster-secret.before-ID`.
 */
export const FORMER_SECRET_INFIX = '.before-';
/** Where `kvstore cluster` keeps the data of removed nodes. */
export const REMOVED_NODES_FOLDER = 'removed';

/**
 * Throws `StartError` if `dataDir` has only data of the other kind. The parameters are those of
 * `unservedDataWarning`.
 */
export function refuseStoreBeside(dataDir: string, folder: string): void {
  const hasStandalone = existsSync(join(dataDir, STANDALONE_FOLDER, 'identity.json'));
  const members = memberFolders(dataDir);
  if (folder === STANDALONE_FOLDER && !hasStandalone && members.length > 0) {
    throw new StartError(
      'CONFIGURATION',
      `${dataDir} has the data of a cluster (${members.join(', ')}), which a standalone node does not serve`,
      `Run \`${programLine(process.env, 'cluster')}\`, or start an empty node with another --data-dir.`,
    );
  }
  if (folder !== STANDALONE_FOLDER && hasStandalone && members.length === 0) {
    throw new StartError(
      'CONFIGURATION',
      `${dataDir} has the data of a standalone node, which a new cluster would not serve`,
      `To keep its keys, run \`${programLine(process.env, 'cluster', 'adopt')}\` first. For an empty cluster, give another --data-dir.`,
    );
  }
}

/**
 * Returns a one-line warning about data in `dataDir` that this process does not serve, if there is
 * any. `dataDir` is absolute. `folder` is this process's own subfolder: `STANDALONE_FOLDER`, or a member's
 * name.
 */
export function unservedDataWarning(dataDir: string, folder: string): string | undefined {
  if (folder !== STANDALONE_FOLDER) {
    if (!existsSync(join(dataDir, STANDALONE_FOLDER, 'identity.json'))) return undefined;
    return (
      `${join(dataDir, STANDALONE_FOLDER)} has the data of a standalone node, which is not in this cluster: ` +
      `\`${programLine(process.env, 'start')}\` serves it, \`${programLine(process.env, 'cluster', 'adopt')}\` turns it into a cluster`
    );
  }
  const members = memberFolders(dataDir);
  if (members.length === 0) return undefined;
  return (
    `${dataDir} also has the data of a cluster (${members.join(', ')}), which a standalone node does not serve: ` +
    `\`${programLine(process.env, 'cluster')}\` does`
  );
}

export function memberFolders(dataDir: string): readonly string[] {
  try {
    return readdirSync(dataDir).filter(
      (name) =>
        name !== STANDALONE_FOLDER && existsSync(join(dataDir, name, 'consensus/identity.json')),
    );
  } catch {
    // Ignore a directory that is missing or cannot be listed. Any real problem is reported when it
    // is opened.
    return [];
  }
}
