/** Keeps a data directory out of git. It may be a folder of the user, as with `--data-dir .`. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { keepOutOfGit } from '@kvstore/files';
import { STANDALONE_FOLDER } from './data-beside.ts';

/** With any suffix of a temporary file or a former version. */
const FILES = /^(cluster-secret(-also)?|(cluster|prometheus|vault-login)\.json)(\..+)?$/;
const FOLDERS = /^(unused-store-\d+|before-recovery(-\d+)?|recovery\.(new|ready)|restore\.new)$/;
/** The folder of a node can have any name, and has one of these. */
const NODE_PATHS = ['consensus/g0', 'consensus/lock', 'storage/g0', 'storage/lock'];
/** A project may have folders with these names, too, so all their entries have to match. */
const SERVICE_FOLDERS = [
  { name: /^nats-\d+$/, entry: /^jetstream$/ },
  {
    name: /^backup-\d+$/,
    entry: /^((history|clock|.*mount)\.json(\.new)?|restored?|encrypted|copied)$/,
  },
];
const SUPERVISOR_FOLDERS = [
  { name: /^logs$/, entry: /\.log(\.\d+)?$/ },
  { name: /^tls$/, entry: /\.(crt|key)$/ },
  { name: /^removed$/, entry: /^node-\d+-/ },
];

/** `ownFolder` names the subfolder of the calling process, which may still be empty. */
export function keepDataOutOfGit(dataDir: string, ownFolder = STANDALONE_FOLDER): void {
  const hasSupervisor = existsSync(join(dataDir, 'cluster/passwords'));
  const folders = [...SERVICE_FOLDERS, ...(hasSupervisor ? SUPERVISOR_FOLDERS : [])];
  keepOutOfGit(dataDir, (name) => {
    if (name === ownFolder || FILES.test(name) || FOLDERS.test(name)) return true;
    if (name === 'cluster') return hasSupervisor;
    const path = join(dataDir, name);
    if (NODE_PATHS.some((each) => existsSync(join(path, each)))) return true;
    const folder = folders.find((each) => each.name.test(name));
    return folder !== undefined && hasOnly(path, folder.entry);
  });
}

function hasOnly(folder: string, entry: RegExp): boolean {
  try {
    return readdirSync(folder).every((name) => entry.test(name));
  } catch {
    return false;
  }
}
