/**
 * Checks whether a standby node (one that is not running the backup service) could take over the
 * backups. This file is an entry point of its own, so that such a node does not load the service.
 *
 * The same path may lead to different folders on different nodes. So the cluster keeps a registry,
 * which records each destination's name (`place`) and a backup that was stored there. A destination
 * is the cluster's if it has that backup, or a newer one.
 *
 * The check has two steps. `readExpectedDestinations` finds out what to expect, and asks the active
 * service if the registry is empty. `DestinationProbe` then tests one destination: the primary
 * (`first`) or the copy.
 *
 * Invariant: nothing is written to a destination that is not the cluster's.
 */
import type { ClusterClient } from '@kvstore/cluster-client';
import { type DestinationTrouble, isFailure } from '@kvstore/contract';
import { BackupError } from '../backup-error.ts';
import { copyTargetOf, destinationOf } from '../destination.ts';
import { onePart } from '../objects/parts.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import { openTarget } from '../target/open-target.ts';
import { unusableTarget } from '../target/unusable-target.ts';
import {
  clusterRegistry,
  type KnownDestination,
  type RegistryClient,
} from './destination-registry.ts';
import { backupIdsIn, checkKeys, recognizeDestination } from './recognition.ts';

export interface StandbyCheckOptions {
  readonly config: Parameters<typeof destinationOf>[0] & Parameters<typeof copyTargetOf>[0];
  readonly client: RegistryClient & Pick<ClusterClient, 'admin'>;
  readonly clusterId: string;
  readonly isEncrypted: boolean;
}

/** The cluster's record of its destinations. */
export interface ExpectedDestinations {
  readonly known: readonly KnownDestination[];
  /** The primary destination of the active backup service. */
  readonly inUse: KnownDestination | undefined;
}

const REPLY_TIMEOUT_MS = 4_000;

/**
 * Reads the recorded destinations from the cluster's registry, and asks the active backup service
 * which destination it uses. If that service is too old to record its destination, also writes the
 * record. Returns undefined if the registry is unavailable.
 */
export async function readExpectedDestinations({
  client,
  clusterId,
}: StandbyCheckOptions): Promise<ExpectedDestinations | undefined> {
  const registry = clusterRegistry(client, clusterId);
  try {
    const known = await registry.list();
    // Both requests name the active service's destination (`report.target`). `restore-state` is
    // cheap, because it lists no backups. But with an empty registry there is no record to look up,
    // and one must be built from the newest backup. That needs `list`.
    const report = await client.admin.backups(
      { kind: known.length === 0 ? 'list' : 'restore-state' },
      REPLY_TIMEOUT_MS,
    );
    if (isFailure(report)) return { known, inUse: undefined };
    const [newest] = report.backups;
    // Only `list` returns backups, so this is the usual case, in which the registry has records.
    if (newest === undefined)
      return { known, inUse: known.find(({ place }) => place === report.target) };
    return { known, inUse: { clusterId, place: report.target, backup: newest.id } };
  } catch (error) {
    if (error instanceof BackupError) return undefined;
    throw error;
  }
}

/**
 * Tests this node's access to one destination. The target is opened once and reused, so that
 * repeated checks of a hung folder block only one thread.
 */
export class DestinationProbe {
  readonly #isPrimary: boolean;
  readonly #options: StandbyCheckOptions;
  #target: BackupTarget | undefined;

  constructor(which: 'first' | 'copy', options: StandbyCheckOptions) {
    this.#isPrimary = which === 'first';
    this.#options = options;
  }

  /**
   * Returns what is wrong with the destination, or undefined if nothing is. With `shouldTestWrite`,
   * also stores and removes an object. Has no timeout of its own.
   */
  async check(
    expectation: ExpectedDestinations,
    shouldTestWrite: boolean,
  ): Promise<DestinationTrouble | undefined> {
    try {
      this.#target ??= await this.#open();
      if (this.#target) await this.#probe(this.#target, expectation, shouldTestWrite);
      return undefined;
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      const { code, message, remedy } = error;
      return { code, message, remedy, blocksBackups: this.#isPrimary };
    }
  }

  async close(): Promise<void> {
    await this.#target?.close();
  }

  /**
   * Returns undefined if this destination is not configured. If opening fails, returns a stand-in
   * target that rejects every access with the cause.
   */
  async #open(): Promise<BackupTarget | undefined> {
    const { config, isEncrypted } = this.#options;
    const settings = this.#isPrimary
      ? destinationOf(config, isEncrypted)?.target
      : copyTargetOf(config);
    return (
      settings && openTarget(settings).catch((error: unknown) => unusableTarget(settings, error))
    );
  }

  /** Throws `BackupError` if the target is unusable, or is not the cluster's. */
  async #probe(
    target: BackupTarget,
    { known, inUse }: ExpectedDestinations,
    shouldTestWrite: boolean,
  ): Promise<void> {
    const { clusterId, config, isEncrypted } = this.#options;
    // Find the cluster's record of this destination. For the primary destination, prefer the one
    // that the active service uses.
    const expected =
      (this.#isPrimary ? inUse : undefined) ?? known.find(({ place }) => place === target.name);
    if (expected === undefined) {
      // There is no record to compare with, so only test that the target can be listed.
      await backupIdsIn(target, clusterId);
      return;
    }
    const recognition = await recognizeDestination(target, expected);
    // The old backups are gone, but new ones may be written. Such a target is not tested further.
    if (recognition === 'emptied') return;
    await checkKeys(target, expected, destinationOf(config, isEncrypted)?.keys ?? []);
    if (!shouldTestWrite) return;
    const path = `${clusterId}/standby-probe`;
    await target.put(path, onePart(Uint8Array.of(0)), 1);
    await target.remove(path);
  }
}
