/**
 * Decides what a restore does with users, roles, limits and the retention of history. Users, roles
 * and the limits of namespaces are stored together in one document, the access rules.
 *
 * Invariants
 *   1. After a full restore, a cluster has users if the backup had any.
 *   2. A cluster that has users keeps its access rules unchanged. In a cluster without users, the
 *      backup's rules are merged in. Any cluster keeps the limits and the retention that it has
 *      set.
 *   3. A partial restore changes none of them.
 *   4. The plan keeps the cluster's mark that it needs credentials, and leaves out the backup's.
 *      That is restored last (`markedRules`).
 */
import type { RestoredSettings, SettingOutcome } from '@kvstore/contract';
import {
  ACCESS_DOCUMENT_BYTES_MAX,
  DEFAULT_RETENTION,
  type RetentionRule,
} from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import * as z from 'zod';
import { BackupError } from '../backup-error.ts';

export interface Settings {
  /** Revision 0 means that there are no rules. */
  readonly access: { readonly revision: number; readonly document: Uint8Array };
  readonly retention: RetentionRule;
}

export interface SettingsPlan {
  readonly outcome: RestoredSettings;
  /** The access rules to write, or undefined to keep the cluster's. */
  readonly document: Uint8Array | undefined;
  readonly retention: RetentionRule | undefined;
}

/**
 * The parts of the access rules that a restore merges. All other fields are carried over unchanged,
 * because only gateways understand them.
 */
const rulesSchema = z.looseObject({
  users: z.array(z.unknown()),
  roles: z.array(z.looseObject({ name: z.string() })),
  limits: z.array(z.looseObject({ namespace: z.string() })).default([]),
  needs_credentials: z.literal(true).optional(),
});
type Rules = z.infer<typeof rulesSchema>;

/**
 * Compares the backup's settings with the cluster's. Returns the settings to write, and in
 * `outcome` a report of what happens to each kind of setting. Throws `BackupError` REFUSED if the
 * access rules cannot be read, or are too large once merged.
 */
export function planSettings(
  backup: Settings,
  cluster: Settings,
  isFullRestore: boolean,
): SettingsPlan {
  const rules = planRules(rulesOf(backup, 'backup'), rulesOf(cluster, 'cluster'), isFullRestore);
  const retention = planRetention(backup, cluster, isFullRestore);
  return {
    outcome: { ...rules.outcomes, retention: retention.outcome },
    document: rules.toWrite,
    retention: retention.toWrite,
  };
}

/** What protects the keys of a store, apart from the configuration of its gateways. */
export function protectionOf(settings: Pick<Settings, 'access'>, owner: 'backup' | 'cluster') {
  const { users, needs_credentials: isMarked = false } = rulesOf(settings, owner);
  return { hasUsers: users.length > 0, isMarked };
}

/** Returns the cluster's access rules with the mark, or undefined if they have it. */
export function markedRules(cluster: Settings): Uint8Array | undefined {
  const rules = rulesOf(cluster, 'cluster');
  if (rules.needs_credentials === true) return undefined;
  // A blank store still takes the roles and users of its configuration.
  const blank = cluster.access.revision === 0 && { is_blank: true };
  return encodeRules({ ...rules, ...blank, needs_credentials: true });
}

function planRules(fromBackup: Rules, fromCluster: Rules, isFullRestore: boolean) {
  const isRestored = isFullRestore && fromCluster.users.length === 0;
  // If the backup and the cluster both have a role of the same name, the backup's wins, because
  // restored users must keep their permissions.
  const keptRoles = fromCluster.roles.filter(
    ({ name }) => !fromBackup.roles.some((role) => role.name === name),
  );
  const keptRoleCount = isRestored ? keptRoles.length : fromCluster.roles.length;
  // If both limit the same namespace, the cluster's limit wins (invariant 2).
  const addedLimits = fromBackup.limits.filter(
    ({ namespace }) => !fromCluster.limits.some((limit) => limit.namespace === namespace),
  );
  const hasAdditions = fromBackup.users.length + fromBackup.roles.length + addedLimits.length > 0;
  const merged = {
    ...fromCluster,
    ...fromBackup,
    needs_credentials: fromCluster.needs_credentials,
    roles: [...fromBackup.roles, ...keptRoles],
    limits: [...fromCluster.limits, ...addedLimits],
  };
  return {
    outcomes: {
      users: settingOutcomeOf(fromBackup.users.length, fromCluster.users.length, isRestored),
      roles: settingOutcomeOf(fromBackup.roles.length, keptRoleCount, isRestored),
      limits: settingOutcomeOf(addedLimits.length, fromCluster.limits.length, isRestored),
    },
    toWrite: isRestored && hasAdditions ? encodeRules(merged) : undefined,
  };
}

/** A retention that differs from the default counts as one item, and the default as none. */
function planRetention(backup: Settings, cluster: Settings, isFullRestore: boolean) {
  const isSetInBackup = hasCustomRetention(backup);
  const isSetInCluster = hasCustomRetention(cluster);
  const isRestored = isFullRestore && isSetInBackup && !isSetInCluster;
  const { ageMs, revisions } = backup.retention;
  return {
    outcome: settingOutcomeOf(Number(isSetInBackup), Number(isSetInCluster), isRestored),
    toWrite: isRestored ? { ageMs, revisions } : undefined,
  };
}

/**
 * `fromBackup` is the number of items in the backup, and `isRestored` says whether they are
 * restored. `fromCluster` is the number of existing items that the cluster keeps.
 */
export function settingOutcomeOf(
  fromBackup: number,
  fromCluster: number,
  isRestored: boolean,
): SettingOutcome {
  if (fromBackup > 0 && isRestored) return fromCluster > 0 ? 'merged' : 'restored';
  if (fromCluster > 0) return 'kept';
  return fromBackup > 0 ? 'skipped' : 'none';
}

function hasCustomRetention({ retention: { ageMs, revisions } }: Settings): boolean {
  return ageMs !== DEFAULT_RETENTION.ageMs || revisions !== DEFAULT_RETENTION.revisions;
}

function rulesOf({ access }: Pick<Settings, 'access'>, owner: string): Rules {
  if (access.revision === 0) return { users: [], roles: [], limits: [] };
  try {
    return rulesSchema.parse(JSON.parse(decodeUtf8(access.document)));
  } catch (error) {
    const message = `the access rules of the ${owner} were written by a newer version`;
    throw new BackupError('REFUSED', message, 'Upgrade the backup service.', error);
  }
}

function encodeRules(rules: Rules): Uint8Array {
  const document = encodeUtf8(JSON.stringify(rules));
  if (document.length <= ACCESS_DOCUMENT_BYTES_MAX) return document;
  throw new BackupError(
    'REFUSED',
    `the access rules of the backup and the cluster total ${document.length} bytes, but the limit is ${ACCESS_DOCUMENT_BYTES_MAX}`,
    'Remove the roles and limits of this cluster, and restore again.',
  );
}
