/**
 * Runs a restore into a running cluster (ADR 52). The backup's state is rebuilt in a temporary local
 * store (the scratch store), and compared with the cluster. Only the differences are written.
 *
 * Invariants
 *   1. Every check that can refuse a restore runs before its first change.
 *   2. At any moment, each key has its old or its restored state. So an interrupted restore is
 *      simply run again: its checkpoint only keeps the point, and what must not happen twice.
 */
import { rm } from 'node:fs/promises';
import type { RestoreRequest } from '@kvstore/contract';
import { encodeUtf8 } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { countLive } from '../scratch/count-live.ts';
import type { KeySelection } from '../scratch/live-keys.ts';
import { rebuild, type Rebuilt } from '../scratch/rebuild.ts';
import { scratchFailure } from '../scratch/scratch-failure.ts';
import { ScratchStore, type ScratchStoreOptions } from '../scratch/scratch-store.ts';
import type { WorkRoom } from '../work-room.ts';
import { lostOrderWarnings, orderedByCreation } from './creation-order.ts';
import { findLastIssued, type LastIssued } from './last-issued.ts';
import { checkEmptySource, expectConfirmed } from './restore-consent.ts';
import {
  copyDefinitions,
  definitionsIn,
  pauseWarnings,
  planDefinitions,
} from './restore-definitions.ts';
import { restoreKeys } from './restore-keys.ts';
import { planRestore, type RestorePlan } from './restore-plan.ts';
import type { RestoreProgress } from './restore-progress.ts';
import { expectRoomInStore, scratchRoom } from './restore-room.ts';
import {
  encryptionWarnings,
  expectProtected,
  restoreMark,
  restoreSettings,
} from './restore-settings.ts';
import { findSourceCluster, type SourceCluster, type SourceOptions } from './restore-source.ts';
import type { RestoreTarget } from './restore-target.ts';
import type { Settings } from './settings-plan.ts';
import { skipAhead } from './skip-ahead.ts';
import { withProtection } from './source-protection.ts';
import {
  choiceOf,
  clearMarks,
  halfRestoredWarnings,
  hasSameRange,
  markUnfinished,
  type UnfinishedRestore,
  unfinishedRestores,
} from './unfinished-restores.ts';

export interface RestoreOptions extends Pick<SourceOptions, 'target' | 'keys' | 'clusterId'> {
  readonly cluster: RestoreTarget;
  /** Whether the cluster encrypts its data at rest. */
  readonly isEncrypted: boolean;
  readonly progress: RestoreProgress;
  /**
   * The caller removes the scratch folder (`removeScratch`), unless the restore was interrupted.
   */
  readonly scratch: ScratchStoreOptions;
  readonly room: WorkRoom;
  /** Why this cluster's log is not being archived, if it is not. */
  readonly archiveError: () => Error | undefined;
  readonly signal: AbortSignal;
}

/**
 * Runs the steps of a restore. A dry run (the request `restore-preview`) ends after the second.
 *   1. Chooses the cluster whose backups are used, and rebuilds its state in the scratch store.
 *   2. Compares that state with this cluster, and checks that the cluster can take the changes.
 *   3. Marks the cluster as half restored, restores the settings, and skips revisions and ids.
 *   4. Writes the keys. A full restore also copies the definitions, and then the mark that the store
 *      needs credentials.
 *
 * Rejects with `BackupError`, or with the reason of the signal.
 */
export async function runRestore(options: RestoreOptions): Promise<void> {
  const { cluster, progress, keys } = options;
  const { request } = progress.checkpoint;
  progress.beginPhase('choosing');
  await cluster.requirePrimary();
  const unfinished = (await unfinishedRestores(cluster)).find((mark) =>
    hasSameRange(mark, request),
  );
  const scratch = await ScratchStore.open({ ...options.scratch, backupKeys: keys });
  try {
    await new RestoreRun(options, scratch, unfinished).run();
  } finally {
    await scratch.close();
  }
  progress.beginPhase('done');
}

/** Call when the restore will not be resumed. */
export async function removeScratch(folder: string): Promise<void> {
  await rm(folder, { recursive: true, force: true }).catch((error: unknown) => {
    throw scratchFailure(folder, error);
  });
}

export function settingsOf(scratch: ScratchStore): Settings {
  return { access: scratch.query({ kind: 'access' }), retention: scratch.machine.retained };
}

/** What steps 1 and 2 have found out. */
interface Prepared {
  readonly source: UnfinishedRestore['source'];
  readonly plan: RestorePlan;
  readonly settings: Settings;
  /** Undefined if the backup is this cluster's own. */
  readonly issuedBySource: LastIssued | undefined;
  readonly skipsRevisions: boolean;
  readonly startRevision: number;
  readonly keepsCreation: boolean;
}

class RestoreRun {
  readonly #options: RestoreOptions;
  readonly #scratch: ScratchStore;
  /** The mark of an earlier restore of this range. */
  readonly #unfinished: UnfinishedRestore | undefined;
  readonly #request: RestoreRequest;
  /** A range without a namespace is the whole store. */
  readonly #range: KeySelection;
  readonly #warnings: string[] = [];

  constructor(options: RestoreOptions, scratch: ScratchStore, unfinished?: UnfinishedRestore) {
    this.#options = options;
    this.#scratch = scratch;
    this.#unfinished = unfinished;
    this.#request = options.progress.checkpoint.request;
    const { namespace, prefix } = this.#request;
    this.#range =
      namespace === undefined
        ? {}
        : { namespace, ...(prefix !== undefined && { prefix: encodeUtf8(prefix) }) };
  }

  async run(): Promise<void> {
    const { cluster, progress } = this.#options;
    // Fail before the long rebuild if possible. The keys of an unfinished restore are no obstacle.
    if (this.#mustFindNoKeys && this.#unfinished === undefined)
      this.#expectNoKeys(await cluster.count(this.#range));
    const prepared = await this.#prepare(await this.#rebuild());
    try {
      if (this.#request.kind === 'restore') await this.#change(prepared);
    } finally {
      const { warnings = [] } = progress.checkpoint.state;
      // A restore that was stopped finds its warnings again when it resumes.
      if (!this.#options.signal.aborted)
        progress.update({ warnings: [...warnings, ...this.#warnings] });
    }
  }

  get #isFull(): boolean {
    return this.#range.namespace === undefined;
  }

  get #mustFindNoKeys(): boolean {
    return !this.#request.replace && this.#options.progress.checkpoint.isChanging !== true;
  }

  /** Step 1. */
  async #rebuild(): Promise<Rebuilt & { readonly source: SourceCluster }> {
    const { progress, clusterId, isEncrypted } = this.#options;
    const { source: earlier } = progress.checkpoint.state;
    const mark = this.#unfinished;
    const repeated = mark?.choice === choiceOf(this.#request) ? mark.source : undefined;
    const from = earlier?.clusterId ?? repeated?.history ?? this.#request.from;
    // A rollback returns some keys to an earlier point, and so prefers this cluster's own backups.
    const isRollback = from === undefined && looksLikeRollback(this.#request);
    const source = await this.#chooseSource(from, isRollback);
    // If the own backups have nothing to restore, the request may have meant those of another
    // cluster. Choosing again throws SEVERAL_CLUSTERS if the destination has such backups.
    const throwIfSourceIsAmbiguous = async (): Promise<void> => {
      if (isRollback) await this.#chooseSource(from, /* prefersOwn */ false);
    };
    // The request itself might now select a later revision, because the archived log keeps growing,
    // even with the writes of the first attempt.
    const revision =
      earlier?.revision ?? (source.id === clusterId ? repeated?.revision : undefined);
    const request = revision === undefined ? this.#request : { revision };
    const room = scratchRoom(this.#options.room, this.#options.scratch.folder);
    const rebuilt = await rebuild(this.#scratch, { ...this.#options, source, request, room }).catch(
      async (error: unknown) => {
        const code = error instanceof BackupError ? error.code : undefined;
        if (code === 'OUT_OF_RANGE' || code === 'NOT_FOUND') await throwIfSourceIsAmbiguous();
        throw error;
      },
    );
    if (source.id === clusterId && revision === undefined) await this.#expectLatest(rebuilt);
    const keyCount = countLive(this.#scratch, rebuilt.revision, this.#range);
    if (keyCount === 0) await throwIfSourceIsAmbiguous();
    this.#warnings.push(
      ...(source.warnings ?? []),
      ...rebuilt.warnings,
      ...encryptionWarnings(rebuilt.backup, isEncrypted),
      ...(await halfRestoredWarnings(definitionsIn(this.#scratch), rebuilt.revision, {
        ...this.#request,
        ...request,
      })),
    );
    progress.update({
      source: earlier ?? {
        clusterId: source.id,
        cluster: source.name,
        backup: rebuilt.backup.id,
        revision: rebuilt.revision,
        time: new Date(rebuilt.logTime).toISOString(),
      },
    });
    progress.beginPhase('comparing', keyCount);
    return { ...rebuilt, source };
  }

  /** While the archive fails, the latest state in the backups lacks writes that nobody means to undo. */
  async #expectLatest({ revision, logTime }: Rebuilt): Promise<void> {
    const { time, revision: named, backup, replace } = this.#request;
    const error = this.#options.archiveError();
    if (error === undefined || !replace || (time ?? named ?? backup) !== undefined) return;
    if ((await this.#options.cluster.revision()) <= revision) return;
    throw new BackupError(
      'REFUSED',
      `the backups end at ${new Date(logTime).toISOString()}, so later writes would be lost for good: ${error.message}`,
      `Get backups running first, or choose that state with \`--revision ${revision}\`.`,
    );
  }

  async #chooseSource(from: string | undefined, prefersOwn: boolean): Promise<SourceCluster> {
    const isNew = await this.#options.cluster.isNew();
    return findSourceCluster({ ...this.#options, isNew, prefersOwn, from });
  }

  /** Step 2. */
  async #prepare(rebuilt: Rebuilt & { readonly source: SourceCluster }): Promise<Prepared> {
    const { cluster, clusterId, progress, room, signal } = this.#options;
    const { source, backup, revision } = rebuilt;
    const scratch = this.#scratch;
    const issuedBySource =
      source.id === clusterId
        ? undefined
        : await findLastIssued(source, backup, scratch.machine, signal);
    const settings = withProtection(settingsOf(scratch), issuedBySource?.protection);
    if (!this.#isFull) await expectProtected(settings, cluster, this.#request);
    const skipsRevisions = this.#isFull || (await cluster.isNew());
    const current = await cluster.revision();
    const { startRevision = current, keepsCreation = skipsRevisions || current >= revision } =
      progress.checkpoint;
    const plan = await planRestore({
      cluster,
      scratch,
      revision,
      range: this.#range,
      startRevision,
      keepsCreation,
      nowMs: () => this.#options.scratch.clock.wallMs(),
      signal,
      onCompared: () => progress.advance(1),
    });
    const { counts } = plan;
    if (this.#mustFindNoKeys) this.#expectNoKeys(counts.replacedKeys + counts.deletedKeys);
    // The changes of an interrupted restore have altered the plan, and may have emptied the range.
    if (progress.checkpoint.isChanging !== true) {
      expectConfirmed(plan, this.#request);
      if (this.#unfinished === undefined) checkEmptySource(plan, this.#request);
    }
    // A full store admits deletes, so a restore that only deletes needs no room.
    const changedKeys = counts.writtenKeys === 0 ? 0 : counts.writtenKeys + counts.deletedKeys;
    const changes = { keys: changedKeys, bytes: counts.bytes };
    // Only files show how well the keys compress.
    await scratch.flush();
    const { folder } = this.#options.scratch;
    const liveBytes = scratch.machine.statistics.bytes;
    progress.update({
      neededBytes: await expectRoomInStore(room, changes, { folder, liveBytes }),
      plan: plan.digest,
      keys: counts.equalKeys + counts.writtenKeys,
      expiredKeys: counts.expiredKeys,
      leasedKeys: counts.leasedKeys,
      keptKeys: counts.keptKeys,
    });
    if (this.#request.kind === 'restore-preview')
      progress.update({ writtenKeys: counts.writtenKeys, deletedKeys: counts.deletedKeys });
    this.#warnings.push(...blockedWarnings(counts.blockedKeys));
    if (!keepsCreation && counts.writtenKeys > 0) {
      const ordered = await orderedByCreation(
        definitionsIn(scratch),
        scratch.definitionKinds,
        this.#range,
      );
      this.#warnings.push(...lostOrderWarnings(ordered));
    }
    const restored = { history: source.id, revision };
    return {
      source: restored,
      plan,
      settings,
      issuedBySource,
      skipsRevisions,
      startRevision,
      keepsCreation,
    };
  }

  /** Steps 3 and 4. */
  async #change(prepared: Prepared): Promise<void> {
    const { cluster, clusterId, progress, signal } = this.#options;
    const { source, plan, settings, startRevision, keepsCreation } = prepared;
    const scratch = this.#scratch;
    const { namespace, prefix } = this.#request;
    const { undo = this.#unfinished?.undo ?? { history: clusterId, revision: startRevision } } =
      progress.checkpoint;
    signal.throwIfAborted();
    await progress.save({ isChanging: true, undo, startRevision, keepsCreation });
    if (plan.namespaces.length > 0) {
      const { since } = progress.checkpoint.state;
      const choice = choiceOf(this.#request);
      await markUnfinished(cluster, { since, namespace, prefix, choice, source, undo });
    }
    if (progress.checkpoint.hasSkipped !== true) {
      // Users and roles come before the keys, so that those are never readable without credentials.
      const plannedDefinitions = await planDefinitions(scratch, cluster, this.#isFull);
      await restoreSettings(settings, cluster, progress, plannedDefinitions);
      await skipAhead(cluster, progress, prepared.skipsRevisions, prepared.issuedBySource);
    }
    const failure = await restoreKeys(plan, { cluster, progress, keepsCreation, signal });
    if (this.#isFull) await this.#copyDefinitions();
    // What clients have written meanwhile is newer than the restore, and so leaves nothing to finish.
    if (failure?.code !== 'REFUSED') await clearMarks(cluster, this.#request);
    if (this.#isFull) await restoreMark(settings, cluster);
    if (failure !== undefined) throw failure;
    progress.update({ newRevision: await cluster.revision() });
  }

  async #copyDefinitions(): Promise<void> {
    const { cluster, progress } = this.#options;
    const copied = await copyDefinitions(this.#scratch, cluster);
    const { settings } = progress.checkpoint.state;
    progress.update({ settings: settings && { ...settings, ...copied.outcomes } });
    const paused = await pauseWarnings(cluster, this.#scratch.definitionKinds);
    this.#warnings.push(...copied.warnings, ...paused);
  }

  #expectNoKeys(keys: number): void {
    if (keys === 0) return;
    const { namespace, prefix } = this.#request;
    const where = namespace === undefined ? 'the cluster' : `the namespace ${namespace}`;
    const [noun, begin, them] = keys === 1 ? ['key', 'begins', 'it'] : ['keys', 'begin', 'them'];
    const which = prefix === undefined ? '' : ` that ${begin} with ${JSON.stringify(prefix)}`;
    throw new BackupError(
      'NOT_EMPTY',
      `${where} has ${keys} ${noun}${which}, and a restore would mix with ${them}`,
      namespace === undefined
        ? `To replace ${them}, give \`--replace --all\` on the command line, or \`replace\` and \`all\` in a request.`
        : `To replace ${them}, give \`--replace\` on the command line, or \`replace\` in a request.`,
    );
  }
}

function blockedWarnings(keys: number): readonly string[] {
  if (keys === 0) return [];
  return [
    `Live leases hold keys with the same names as ${keys} of the backup's keys, which were not restored. To get them, restore again when these leases have expired.`,
  ];
}

/**
 * Whether the request rolls some keys back to an earlier point. Such a request uses the cluster's
 * own backups, provided that they have matching keys at that point.
 */
function looksLikeRollback({ namespace, time, revision, backup }: RestoreRequest): boolean {
  return namespace !== undefined && (time ?? revision ?? backup) !== undefined;
}
