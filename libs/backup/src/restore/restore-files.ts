/**
 * Builds a new node's storage directly from the files of a backup and the log after it. Keys are
 * not rewritten one by one, but the result is the same as running `runRestore` on an empty cluster.
 *
 * Invariant: the storage is complete and durable when `restoreFiles` resolves. Until then, and
 * after a failure, the folder must not be served: the caller ensures that.
 */
import { randomInt } from 'node:crypto';
import {
  OPEN_STORE_WARNING,
  type RestoredSettings,
  type RestoreRequest,
  type RestoreState,
} from '@kvstore/contract';
import {
  DEFAULT_RETENTION,
  idBaseAfter,
  LEVEL_FLOOR,
  type StartedOver,
} from '@kvstore/state-machine';
import { type LogPosition, logTimeMs, type LogTimeMs, revision, type Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { rebuild, type RebuildOptions } from '../scratch/rebuild.ts';
import {
  type NewStorage,
  ScratchStore,
  type ScratchStoreOptions,
} from '../scratch/scratch-store.ts';
import { firstRevisionAfter } from './first-revision.ts';
import { findLastIssued } from './last-issued.ts';
import { definitionsIn, pauseWarnings, planDefinitions } from './restore-definitions.ts';
import { encryptionWarnings } from './restore-settings.ts';
import { findSourceCluster, type SourceOptions } from './restore-source.ts';
import { settingsOf } from './run-restore.ts';
import { halfRestoredWarnings } from './unfinished-restores.ts';
import { planSettings, protectionOf, type Settings } from './settings-plan.ts';
import { withProtection } from './source-protection.ts';

export interface RestoreFilesOptions
  extends Pick<SourceOptions, 'target' | 'keys'>, Pick<RebuildOptions, 'progress'> {
  readonly request: Pick<RestoreRequest, 'time' | 'revision' | 'backup' | 'from' | 'isProtected'>;
  /** The store's folder must be empty or absent. */
  readonly store: ScratchStoreOptions & { readonly storage: NewStorage };
}

export interface RestoredFiles extends StartedOver {
  readonly source: NonNullable<RestoreState['source']>;
  readonly settings: RestoredSettings;
  readonly warnings: readonly string[];
  readonly newRevision: Revision;
  /** The log of the new cluster has to begin after this position, and at this time. */
  readonly position: LogPosition;
  readonly logTime: LogTimeMs;
}

const EMPTY_CLUSTER_SETTINGS: Settings = {
  access: { revision: 0, document: new Uint8Array(0) },
  retention: DEFAULT_RETENTION,
};

/** Rejects with `BackupError`. */
export async function restoreFiles(options: RestoreFilesOptions): Promise<RestoredFiles> {
  const { target, keys, request, progress, store } = options;
  // The new cluster does not exist yet, so it has no id and no backups of its own.
  const newCluster = { clusterId: '', isNew: true, prefersOwn: false };
  const source = await findSourceCluster({ target, keys, from: request.from, ...newCluster });
  const lastRevision = request.revision;
  // The backup and its log are replayed into this store, whose files then become the new node's
  // storage.
  const scratch = await ScratchStore.open({ ...store, backupKeys: keys, lastRevision });
  try {
    // The steps below require a signal, but this one is never aborted.
    const { signal } = new AbortController();
    const rebuilt = await rebuild(scratch, { source, request, progress, signal });
    const { backup, revision: restoreRevision } = rebuilt;
    // The replay may have gone past the requested revision, because it stops only between commands.
    expectNoWriteAfter(scratch, restoreRevision);
    const halfRestored = await halfRestoredWarnings(
      definitionsIn(scratch),
      restoreRevision,
      request,
    );
    // The files already hold the definitions and settings. The two plans, made against an empty
    // cluster, only describe them for the report.
    const definitions = await planDefinitions(
      scratch,
      { definitions: async () => [] },
      /* isFullRestore */ true,
    );
    // The new cluster's revisions and ids start above all those that the original cluster is known
    // to have issued.
    const issued = await findLastIssued(source, backup, scratch.machine, signal);
    const pointSettings = settingsOf(scratch);
    const backupSettings = withProtection(pointSettings, issued.protection);
    const { outcome } = planSettings(
      backupSettings,
      EMPTY_CLUSTER_SETTINGS,
      /* isFullRestore */ true,
    );
    const settings = { ...outcome, ...definitions };
    const pausedDefinitionWarnings = await pauseWarnings(
      definitionsIn(scratch),
      scratch.definitionKinds,
    );
    const newRevision = revision(firstRevisionAfter(issued.revision));
    const logTime = logTimeMs(Math.floor(store.clock.wallMs()));
    const idBase = idBaseAfter(issued.lastId, randomInt);
    const { featureLevel } = scratch.machine;
    const accessRules =
      backupSettings === pointSettings ? undefined : backupSettings.access.document;
    const counts = await scratch.startOver({ revision: newRevision, idBase, logTime, accessRules });
    const time = new Date(rebuilt.logTime).toISOString();
    return {
      ...counts,
      settings,
      newRevision,
      logTime,
      position: scratch.appliedPosition,
      source: {
        clusterId: source.id,
        cluster: source.name,
        backup: backup.id,
        revision: restoreRevision,
        time,
      },
      warnings: [
        ...(source.warnings ?? []),
        ...rebuilt.warnings,
        ...halfRestored,
        ...accessWarnings(backupSettings, request),
        ...encryptionWarnings(backup, store.storage.keyring !== undefined),
        ...pausedDefinitionWarnings,
        ...levelWarnings(featureLevel),
      ],
    };
  } finally {
    await scratch.close();
  }
}

function accessWarnings(
  backup: Settings,
  { isProtected }: RestoreFilesOptions['request'],
): readonly string[] {
  const { isMarked, hasUsers } = protectionOf(backup, 'backup');
  if (hasUsers || isProtected === true) return [];
  if (!isMarked) return isProtected === false ? [OPEN_STORE_WARNING] : [];
  return [
    'This store needs credentials, which are not part of a backup. Start it with auth_token_file: a new token works, too.',
  ];
}

function levelWarnings(levelOfBackup: number): readonly string[] {
  if (levelOfBackup >= LEVEL_FLOOR) return [];
  return [
    `The feature level has risen from ${levelOfBackup} to ${LEVEL_FLOOR}, so the version that made the backup cannot open this store. To return to it, restore with that version.`,
  ];
}

/**
 * Throws if the replay has applied a write after `restoreRevision`.
 *
 * A replay stops only between commands, and one command can use several revisions, so the replay
 * can go too far. That is harmless if the extra revisions are expiries, because expired keys are
 * not restored.
 *
 * But a write to an expired key uses two revisions: say, 10 for the expiry and 11 for the write. A
 * restore of revision 10 would then wrongly contain the write.
 */
function expectNoWriteAfter(scratch: ScratchStore, restoreRevision: Revision): void {
  const { revision: last } = scratch.machine;
  if (last === restoreRevision) return;
  // Read the first change of revision `last`. The empty namespace and bounds select all keys.
  const all = { namespace: '', from: new Uint8Array(0), to: undefined, bytesMax: 0 };
  const { changes } = scratch.query({ kind: 'changes', ...all, at: { revision: last, taken: 0 } });
  const record = changes[0]?.record;
  // A revision without a change was used by an index build, and is harmless too.
  if (record === undefined || (record.kind === 'tombstone' && record.cause === 'expire')) return;
  throw new BackupError(
    'OUT_OF_RANGE',
    `revision ${restoreRevision} is the expiry of a key within the write of revision ${last}`,
    `Restore revision ${restoreRevision - 1}, which gives the same keys, or ${last}.`,
  );
}
