/**
 * Whether the source of a restore needed credentials in its newest state. A point from before its
 * token or its first user has the same keys, so it must not be restored into an open store.
 *
 * Each backup records the protection of its time, and the log after it has the later changes.
 */
import type { Command } from '@kvstore/state-machine';
import { BackupError } from '../backup-error.ts';
import type { Protection } from '../repository/backup-record.ts';
import { markedRules, protectionOf, type Settings } from './settings-plan.ts';

export function protectionIn(access: Settings['access']): Protection {
  const rulesRevision = access.revision;
  try {
    const { hasUsers, isMarked } = protectionOf({ access }, 'backup');
    return { rulesRevision, needsCredentials: hasUsers || isMarked };
  } catch (error) {
    // Rules that only a newer version can read may protect the store.
    if (error instanceof BackupError) return { rulesRevision, needsCredentials: true };
    throw error;
  }
}

/** Of the commands that replace one revision of the rules, the store has applied only the first. */
export function protectionAfter(known: Protection, command: Command): Protection {
  if (command.kind !== 'set-access' || command.replaces < known.rulesRevision) return known;
  return protectionIn({ revision: command.replaces + 1, document: command.document });
}

/** Returns the settings of the restored point, with the mark if only a later state was protected. */
export function withProtection(point: Settings, newest: Protection | undefined): Settings {
  const own = protectionIn(point.access);
  if (own.needsCredentials || !newest?.needsCredentials) return point;
  // The point is the newest state itself, and has lost the protection of an earlier backup.
  if (newest.rulesRevision <= own.rulesRevision) return point;
  const document = markedRules(point) ?? point.access.document;
  return { ...point, access: { revision: newest.rulesRevision, document } };
}
